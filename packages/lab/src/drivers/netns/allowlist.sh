#!/bin/sh
# Sourced by own-files.sh. It chooses the host's files that a node sees: programs, kubelab's code and public
# settings. It builds the lower overlay layers for the node's / and /etc in the folders "base" and "base-etc",
# and lists the allowed paths in $layers, parents first, for own-files.sh to mount on top.
# shellcheck disable=SC2154 # the script that sources this one sets some variables

program_folders='/bin /sbin /lib /lib32 /lib64 /libx32 /nix/store /gnu/store /var/lib/ca-certificates
  /usr/bin /usr/sbin /usr/lib /usr/lib32 /usr/lib64 /usr/libx32 /usr/libexec /usr/share /usr/include /usr/etc
  /usr/local/bin /usr/local/sbin /usr/local/lib /usr/local/lib64 /usr/local/libexec /usr/local/share'
# These programs may be installed outside the folders above. In that case, the node sees only the program
# file, not its whole folder.
programs='conmon containerd containerd-shim-runc-v2 crictl crio ctr docker docker-init docker-proxy dockerd
  helm ip ip6tables ipset iptables ipvsadm kubectl nft pinns runc'
package_databases='/var/lib/alternatives /var/lib/apt /var/lib/dpkg /var/lib/pacman /var/lib/pam /var/lib/rpm /var/lib/ucf'
etc_files=.

if [ -n "${KUBELAB_FOR_LESSONS:-}" ]; then
  package_databases=
  etc_files='alternatives apparmor apparmor.d ca-certificates/extracted crypto-policies debian_version ethertypes gai.conf host.conf hosts
    inputrc iproute2 ld.so.cache ld.so.conf ld.so.conf.d ld-musl-*.path localtime mime.types nsswitch.conf os-release pki/ca-trust/extracted
    pki/tls/cert.pem pki/tls/certs/ca-bundle.crt pki/tls/openssl.cnf protocols services ssl/cert.pem ssl/certs ssl/openssl.cnf terminfo timezone'
fi

# Starting programs takes most of this script's time, so folders are collected, and then created together.
folders=
add_folder() { folders="$folders
base$1"; }
create_folders() { printf '%s\n' "${folders#?}" | tr '\n' '\0' | xargs -0 mkdir -p || must false "creating folders"; folders=; }
need_folder() { [ -d "base$1" ] || must mkdir -p "base$1"; }

# Recreates the symbolic links on the way to a host path, such as /bin -> usr/bin, and sets $real to the path
# without them.
copy_links() {
  rest=$1 real=
  while [ -n "$rest" ]; do
    step=${rest%%/*}
    rest=${rest#"$step"} rest=${rest#/}
    case $step in
      '' | .) continue ;;
      ..) real=${real%/*}; continue ;;
    esac
    if [ ! -L "$real/$step" ] || [ ! -e "$real/$step" ]; then real=$real/$step; continue; fi

    link=$(readlink "$real/$step")
    [ -L "base$real/$step" ] || { need_folder "$real"; must cp -PT "$real/$step" "base$real/$step"; }
    case $link in /*) real= ;; esac
    rest=$link/$rest
  done
}

allowed=
is_allowed() {
  while IFS= read -r each; do
    case $1/ in "${each:-//}"/*) return 0 ;; esac
  done <<END
$allowed
END
  return 1
}

add_layer() {
  if [ -d "$2" ]; then add_folder "$2"; else need_folder "${2%/*}"; must touch "base$2"; fi
  layers="$layers
$1 $2"
}

allow() {
  [ -e "$1" ] || return 0
  copy_links "$1"
  ! is_allowed "$real" || return 0
  allowed="$allowed
$real"

  each_part "$real" allow_part
}
allow_part() {
  if [ -L "$1" ]; then need_folder "${1%/*}"; cp -PT "$1" "base$1"; else add_layer host "$1"; fi
}

allow_program() {
  case $1 in /*) ;; *) return 0 ;; esac
  copy_links "$1"
  ! is_allowed "$real" || return 0
  allow "$1"

  # A program from a package manager such as Homebrew has its libraries in that manager's folder.
  for library in $(ldd "$1" 2>/dev/null | grep -o '/[^ ]*'); do allow "$library"; done
}

must mkdir -m 755 base base-etc
for path in /.image /dev /etc /home /media /mnt /opt /proc /run /srv /sys /usr/local/bin /var/cache/apt /var/lib /var/log; do
  copy_links "$path"
  add_folder "$real"
done
create_folders
for path in /root:700 /tmp:1777 /var/tmp:1777; do
  copy_links "${path%:*}"
  must mkdir -p -m "${path#*:}" "base$real"
done
must ln -s ../run ../run/lock base/var

# Files that are not world-readable are left out, and so is the configuration of a cluster that runs on the
# host.
# shellcheck disable=SC2086 # a list of words
(cd /etc && find $etc_files \( -path ./kubernetes -o ! -type l ! -perm -o=r \) -prune -o -print0 2>/dev/null |
  tar -cf - --null --no-recursion -T - 2>/dev/null) | tar -xpf - --no-same-owner -C base-etc || must false "copying files of /etc"
must cd base-etc
must rm -f passwd group shadow sudoers resolv.conf hosts hostname mtab
# Copy only the system accounts, without password hashes or group members.
awk -F: -v OFS=: '$3 < 1000 || $3 == 65534 { $2 = "x"; print }' /etc/passwd >passwd
awk -F: -v OFS=: '$3 < 1000 || $3 == 65534 { print $1, "x", $3, "" }' /etc/group >group
# su and sudo fail without these two files.
[ -n "${KUBELAB_FOR_LESSONS:-}" ] ||
  (umask 337 && sed 's/:.*/:*:::::::/' passwd >shadow && echo 'root ALL=(ALL:ALL) ALL' >sudoers)
printf '%s\n' "${servers:-}" >resolv.conf
# The node follows the host's file from one start to the next, until the user edits its own. See
# hosts-file.ts.
{ printf %s "${host_entry:-}"; cat /etc/hosts 2>/dev/null; } >hosts
echo "$name" >hostname
ln -s ../proc/self/mounts mtab
must cd ..

layers=
for path in $program_folders $package_databases ${XTABLES_LIBDIR:-}; do allow "$path"; done

# A checkout also has the user's other files. main-file.ts recognizes a checkout by scripts/package.
own_code=$(readlink -f "$scripts/../../../../..")
for part in packages node_modules proto dist scripts/package package.json; do allow "$own_code/$part"; done
[ ! -d "$KUBELAB_BUNDLES" ] || { copy_links "$KUBELAB_BUNDLES"; add_folder "$real"; }

# The node's command is Node.js.
allow_program "${1:-}"
for program in $programs; do allow_program "$(command -v "$program")"; done
# Since version 1.2, runc starts itself from an overlay of its folder, which shows the mount point, not the
# mount.
runc=$(readlink -f "$(command -v runc)")
[ ! -f "base$runc" ] || must cp -p "$runc" "base$runc"

# The node's flags name the lab's folder as the user did.
copy_links "$data"
create_folders

# The node also sees file systems that are mounted inside an allowed folder.
while read -r type escaped; do
  path=$(printf '%b' "$escaped")
  [ ! -e "$path" ] || [ -e "base$path" ] || ! is_allowed "$path" || layers="$layers
$type $path"
done <<END
$file_systems
END
