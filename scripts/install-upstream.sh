#!/bin/sh
# install-upstream.sh [FOLDER]
# Installs the official release of the Kubernetes version that kubelab implements, and etcd 3.5 (from Debian),
# into FOLDER (default: .cache/upstream/bin), for "kubelab up --upstream" and the comparisons with upstream.
# KUBELAB_KUBECTL_MIRROR replaces https://dl.k8s.io/release. Nothing is started.
set -e
root=$(cd "$(dirname "$0")/.." && pwd)
folder=${1:-$root/.cache/upstream/bin}
minor=$(sed -n 's/^export const KUBERNETES_MINOR = \([0-9]*\);$/\1/p' "$root/packages/component-base/src/generated/version.ts")
release=v1.$minor.0
site=${KUBELAB_KUBECTL_MIRROR:-https://dl.k8s.io/release}

fail() {
  echo "Cannot install Kubernetes $release: $1" >&2
  exit 1
}
fetch() {
  curl --fail --silent --show-error --location --connect-timeout 20 --speed-limit 1000 --speed-time 60 \
    --output "$2" "$1" || fail "the download of $1 failed"
}
is_current() {
  if [ "$1" = kubectl ]; then "$folder/$1" version --client; else "$folder/$1" --version; fi 2>/dev/null |
    grep -q " v1\.$minor\."
}

[ "$(uname -s)" = Linux ] || fail "its servers are only published for Linux"
processor=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
mkdir -p "$folder"

# Programs of another version are removed first, so that the tests are skipped if a download fails.
missing=
for program in kube-apiserver kube-controller-manager kube-scheduler kubectl; do
  is_current $program && continue
  rm -f "$folder/$program"
  missing="$missing $program"
done

partial=$folder/download.$$
trap 'rm -f "$partial" "$partial.sha256"' EXIT
for program in $missing; do
  echo "Installing $program $release into $folder"
  url=${site%/}/$release/bin/linux/$processor/$program
  fetch "$url.sha256" "$partial.sha256"
  fetch "$url" "$partial"
  [ "$(sha256sum <"$partial" | cut -c 1-64)" = "$(cut -c 1-64 "$partial.sha256")" ] ||
    fail "$url does not match its checksum"
  chmod +x "$partial"
  mv "$partial" "$folder/$program"
done

if [ ! -x "$folder/etcd" ]; then
  "$root/scripts/install-etcd.sh"
  for program in etcdctl etcd; do ln -sf "$root/.cache/etcd/usr/bin/$program" "$folder/$program"; done
fi
