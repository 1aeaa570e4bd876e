#!/bin/bash
# Installs the missing dependencies of the local cluster, the Spark image and the tests on a Debian 12 machine that has
# Go. Repeated runs take less than a second, because the script checks for each dependency directly and calls apt-get
# only for missing packages. An argument selects another list: "demo" omits the packages that only tests use, and
# "emulation", "images" and "versions" are for suites.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin

# Each line has a Debian package, its purpose, and a command that succeeds if the dependency is already present.
needs() {
  needs_for_demo
  cat <<'LIST'
postgresql|the history of jobs in PostgreSQL|ls /usr/lib/postgresql/*/bin/initdb
python3-venv|the Python clients of tests|python3 -c 'import ensurepip'
chromium|the console's tests|command -v chromium
patch|generated CRDs|command -v patch
LIST
}

needs_for_demo() {
  cat <<'LIST'
ca-certificates|downloads by TLS|test -s /etc/ssl/certs/ca-certificates.crt
make|the Makefile|command -v make
python3|downloads from PyPI|command -v python3
python3-pip|downloads from PyPI|python3 -c 'import pip'
openjdk-17-jdk-headless|spark-submit, and the image's Java runtime|has_jdk
mmdebstrap|the Spark image's userland|command -v mmdebstrap
gcc|runc and the race detector|command -v gcc
libc6-dev|runc and the race detector|test -e /usr/include/stdio.h
pkg-config|runc|command -v pkg-config
libseccomp-dev|runc|test -e /usr/include/seccomp.h
nftables|Services on real nodes|command -v nft
iptables|pod networks on real nodes|command -v iptables
procps|Spark's scripts|command -v ps
LIST
}

needs_for_emulation() {
  cat <<'LIST'
qemu-system-x86|emulated machines|command -v qemu-system-x86_64
xz-utils|the kernel modules of emulated machines|command -v unxz
xfsprogs|the disks of emulated machines|command -v mkfs.xfs
fdisk|the disks of emulated machines|command -v sfdisk
LIST
}

needs_for_images() {
  echo "skopeo|the registry's tests|command -v skopeo"
}

needs_for_versions() {
  cat <<'LIST'
curl|downloading an old kubelet|command -v curl
unzip|unpacking an old kubelet|command -v unzip
zstd|unpacking an old kubelet|command -v zstd
LIST
}

# has_jdk reports whether a JDK 17 with jlink and jmods is installed. A JRE is not enough.
has_jdk() {
  local home
  for home in ${JAVA_HOME:+"$JAVA_HOME"} /usr/lib/jvm/*; do
    if [[ -x $home/bin/jlink && -e $home/jmods/java.base.jmod ]] &&
      grep -q '^JAVA_VERSION="17' "$home/release" 2>/dev/null; then
      return 0
    fi
  done
  return 1
}

packages=() reasons=()
while IFS='|' read -r package reason check; do
  if ! eval "$check" >/dev/null 2>&1 </dev/null; then
    packages+=("$package") reasons+=("$reason")
  fi
done < <("needs${1:+_for_$1}")

if [[ ${#packages[@]} -eq 0 ]]; then
  exit 0
fi

if ! command -v apt-get >/dev/null; then
  echo "This machine lacks: ${packages[*]} (names of Debian's packages)." >&2
  echo "apt-get is not available: install the equivalent packages with your package manager." >&2
  exit 1
fi
if [[ $(id -u) -ne 0 ]]; then
  echo "This machine lacks: ${packages[*]}. Install them, or run as root: $0" >&2
  exit 1
fi

log=$(mktemp)
trap 'rm -f "$log"' EXIT
export DEBIAN_FRONTEND=noninteractive
# quietly runs a command and prints its output only if it fails.
quietly() {
  if ! "$@" >"$log" 2>&1 </dev/null; then
    tail -n 20 "$log" >&2
    echo "failed: $*" >&2
    exit 1
  fi
}

quietly apt-get update -qq
for i in "${!packages[@]}"; do
  start=$SECONDS
  quietly apt-get install -y -qq --no-install-recommends "${packages[i]}"
  echo "installed ${packages[i]} for ${reasons[i]} ($((SECONDS - start)) s)"
done
