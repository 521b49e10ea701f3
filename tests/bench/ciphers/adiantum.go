// Prints how many bytes Adiantum encrypts per CPU-second, in sectors of 512 bytes as on an encrypted gateway.
package main

import (
	"fmt"
	"syscall"

	"lukechampine.com/adiantum"
)

func main() {
	const sectors = 2_000_000
	cipher, sector, tweak := adiantum.New(make([]byte, 32)), make([]byte, 512), make([]byte, 32)
	for i := 0; i < sectors; i++ {
		cipher.Encrypt(sector, tweak)
	}
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(err)
	}
	fmt.Printf("Adiantum: %.0f MB/s\n", sectors*512e3/float64(usage.Utime.Nano()))
}
