#!/bin/sh
# The program of every generated container. It does nothing until the test sends it a command through
# relay.sh, so a slow machine does not change the order of what happens.
#   container.sh NAME PORT ON_SIGNAL [WORD…]     ON_SIGNAL is an exit code, or "ignore"
name=$1 port=$2 on_signal=$3 arguments=$*

note() { echo "$name $*" >>/test/journal; }
finish() { note "exit $1"; exit "$1"; }
# The delay shows whether the kubelet waits for this container before it stops a sidecar.
stop() { note "$1"; [ "$on_signal" = ignore ] || { sleep 1; finish "$on_signal"; }; }
trap 'stop SIGTERM' TERM
trap 'stop SIGUSR1' USR1

# Probe number N passes while /state/N exists and PORT + N is open.
pass() { httpd -f -p $((port + $1)) >/dev/null 3<&- & echo $! >"/state/$1"; }
fail() { note "fail $1"; read -r pid <"/state/$1"; rm "/state/$1"; kill "$pid"; }

# Prints what the container sees, as lines of "key=value".
look() {
  echo "arguments=$arguments"
  echo "hostname=$(hostname)"
  echo "first process=$(($$ == 1))"
  env | sed 's/^/env /'
  sed -nE 's/^(Umask|Uid|Gid|Groups|Cap...|NoNewPrivs|Seccomp):\s*/process \1=/p' /proc/$$/status
  awk '{ print "mount " $2 "=" ($3 == "tmpfs" ? $3 : "other") " " substr($4, 1, 2) }' /proc/mounts
  files=$(find /v 2>/dev/null)
  # shellcheck disable=SC2086 # a list of words
  stat -c 'stat %n=%A %u:%g' $files /etc/hosts /etc/resolv.conf /dev/termination-log /dev/shm \
    /var/run/secrets/kubernetes.io/serviceaccount/..data/* 2>/dev/null
  # shellcheck disable=SC2086 # a list of words
  grep -s '' $files /etc/hosts /etc/hostname /etc/resolv.conf /proc/self/oom_score_adj \
    /proc/sys/kernel/domainname /proc/sys/kernel/shm_rmid_forced \
    /proc/sys/net/ipv4/ip_local_port_range /proc/sys/net/ipv4/ip_unprivileged_port_start \
    /sys/fs/cgroup/cpu.max /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes \
    /sys/fs/cgroup/cpu/cpu.shares /sys/fs/cgroup/cpu/cpu.cfs_quota_us | sed 's/^/file /; s/:/=/'
}

# Writes to every volume and changes its mode and owner, as far as the container is allowed to.
use_volumes() {
  for folder in /v/*; do
    echo "$name" >>"$folder/written"
    chmod "$1" "$folder"
    chown "$2" "$folder"
  done 2>/dev/null
}

httpd -f -p "$port" -h /test &
[ ! -w /state ] || pass 3
note start
echo "output of $name"
exec 3<>"/test/$name.in"
while :; do
  # An empty line announces a command, because a timeout in the middle of a line would lose a part of it.
  # shellcheck disable=SC3045 # BusyBox's sh has -t
  read -r -t 2 _ <&3 || continue
  read -r verb first second <&3
  {
    echo "command=$verb"
    case $verb in
      look) look ;;
      pass | fail) $verb "$first" ;;
      write) use_volumes "$first" "$second" ;;
      exit) [ -z "$second" ] || echo "$second" >/dev/termination-log; finish "$first" ;;
    esac
  } >"/test/$name.out"
done
