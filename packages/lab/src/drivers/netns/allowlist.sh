#!/bin/sh
# Sourced by own-files.sh in a lab that runs lessons. It hides all of the host's files from the node, except programs. It builds the lower
# overlay layers for the node's / and /etc in the folders "base" and "base-etc". It also sets $file_systems to the allowed paths, which
# own-files.sh mounts on top.
# $KUBELAB_ALLOWED lists more allowed paths, one per line: Node.js and kubelab's own code.

program_folders='/bin /sbin /lib /lib32 /lib64 /libx32 /nix/store
  /usr/bin /usr/sbin /usr/lib /usr/lib32 /usr/lib64 /usr/libx32 /usr/libexec /usr/share /usr/include
  /usr/local/bin /usr/local/sbin /usr/local/lib /usr/local/lib64 /usr/local/libexec /usr/local/share'
# These programs may be installed outside the folders above. In that case, the node sees only the program file, not its whole folder.
programs='containerd containerd-shim-runc-v2 crictl ctr docker docker-init docker-proxy dockerd kubectl runc'
etc_files='alternatives apparmor apparmor.d ca-certificates/extracted crypto-policies debian_version ethertypes gai.conf host.conf hosts
  inputrc iproute2 ld.so.cache ld.so.conf ld.so.conf.d ld-musl-*.path localtime mime.types nsswitch.conf os-release pki/ca-trust/extracted
  pki/tls/cert.pem pki/tls/certs/ca-bundle.crt pki/tls/openssl.cnf protocols services ssl/cert.pem ssl/certs ssl/openssl.cnf terminfo timezone'

must mkdir -m 755 base base-etc
must cd base
must mkdir -p dev etc home media mnt opt proc run srv sys usr/local/bin var/cache var/lib var/log
must mkdir -m 1777 tmp var/tmp
must mkdir -m 700 root
must ln -s ../run ../run/lock var
must cd ..

# Files that are not world-readable are left out, such as a private key in ssl/certs.
(cd /etc && find $etc_files ! -type l ! -perm -o=r -prune -o -print0 2>/dev/null | tar -cf - --null --no-recursion -T -) |
  tar -xf - -C base-etc || must false "copying files of /etc"
# Copy only the system accounts, without password hashes or group members.
awk -F: -v OFS=: '$3 < 1000 || $3 == 65534 { $2 = "x"; print }' /etc/passwd >base-etc/passwd
awk -F: -v OFS=: '$3 < 1000 || $3 == 65534 { print $1, "x", $3, "" }' /etc/group >base-etc/group
printf '%s\n' "$servers" >base-etc/resolv.conf
target=/etc/resolv.conf
echo "$name" >base-etc/hostname
ln -s ../proc/self/mounts base-etc/mtab

allowed=
is_allowed() {
  while IFS= read -r each; do
    case $1/ in "${each:-//}"/*) return 0 ;; esac
  done <<END
$allowed
END
  return 1
}
# Makes a host path visible to the node by creating a mount point for it. A link such as /bin -> usr/bin is recreated instead.
allow() {
  [ -e "$1" ] && ! is_allowed "$1" || return 0
  allowed="$allowed
$1"
  must mkdir -p "base${1%/*}"
  case $([ ! -L "$1" ] || [ ! -d "$1" ] || readlink -f "$1") in
    /usr/*) [ ! -d "base$1" ] || rmdir "base$1"; must ln -sr "base$(readlink -f "$1")" "base$1"; return ;;
  esac
  if [ -d "$1" ]; then must mkdir -p "base$1"; else must touch "base$1"; fi
  mounts="$mounts
allowed $(printf %s "$1" | sed 's/\\/\\0134/g')"
}

mounts=
for path in $program_folders; do allow "$path"; done
while IFS= read -r path; do
  allow "$path"
  # Node.js from a package manager such as Homebrew keeps its libraries next to the binary.
  [ -f "$path" ] && [ -x "$path" ] || continue
  for library in $(ldd "$path" 2>/dev/null | grep -o '/[^ ]*'); do allow "$library"; done
done <<END
$KUBELAB_ALLOWED
END
for program in $programs; do
  path=$(command -v "$program") || continue
  case $path in /*) allow "$path"; allow "$(readlink -f "$path")" ;; esac
done
[ ! -d "$KUBELAB_BUNDLES" ] || must mkdir -p "base$(readlink -f "$KUBELAB_BUNDLES")"

# The node also sees file systems that are mounted inside an allowed folder.
while read -r type escaped; do
  path=$(printf '%b' "$escaped")
  [ -z "$path" ] || [ -e "base$path" ] || ! is_allowed "$path" || mounts="$mounts
$type $escaped"
done <<END
$file_systems
END
file_systems=$mounts
