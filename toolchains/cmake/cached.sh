#!/bin/sh
# cached.sh REPOSITORY COMPILER ARGUMENT...: compiles through ccache, with paths relative to the repository, so that checkouts share the cache.
#
# A precompiled header's bytes hold paths and times, so it is never cached. The cache knows it by the .sum file beside it instead: a hash
# of the text of every header that went in.
set -eu
export CCACHE_BASEDIR="$1" CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
export CCACHE_SLOPPINESS=pch_defines,time_macros,locale  # releases and images are built under a locale of their own
shift
case " $* " in *" -emit-pch "*) ;; *) exec ccache "$@" ;; esac

"$@"
while [ "$1" != -o ]; do shift; done
sed -e '1s/^[^:]*://' -e 's/\\$//' "$2.d" | xargs cat | sha256sum >"$2.sum"
