// The process's limit on open files.
#pragma once

namespace ringlet::cli {

// Each client and each sstable takes a descriptor; what a system gives by default is less than what it allows. A failure leaves the limit as it is.
void raise_descriptor_limit();

}  // namespace ringlet::cli
