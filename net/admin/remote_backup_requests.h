// The routes below /api/v1/remote-backups. Each one that makes the node open a path or contact a host needs a superuser.
#pragma once

#include "net/admin/routes.h"

namespace ringlet {
class Node;
}

namespace ringlet::http {

void add_remote_backup_requests(Routes& routes, Node& node);

}  // namespace ringlet::http
