#!/bin/sh
# Installs Kubernetes 1.34 (from conda-forge) and etcd 3.5 (from Debian) into .cache/upstream/bin, for
# "kubelab up --upstream" and its tests. Nothing is installed outside .cache, and nothing is started.
set -e
cd "$(dirname "$0")/.."
folder=$PWD/.cache/upstream
need() {
  command -v "$1" >/dev/null 2>&1 && return
  echo "Cannot install $2: $1 was not found" >&2
  exit 1
}
mkdir -p "$folder/bin"
if [ ! -x "$folder/bin/kube-apiserver" ]; then
  need micromamba Kubernetes
  echo "Installing Kubernetes 1.34 into $folder"
  micromamba create --quiet --yes --prefix "$folder/conda" --override-channels --channel conda-forge \
    kubernetes-server=1.34 kubernetes-client=1.34 >/dev/null
  for program in kubectl kube-scheduler kube-controller-manager kube-apiserver; do
    ln -sf "../conda/bin/$program" "$folder/bin/$program"
  done
fi
if [ ! -x "$folder/bin/etcd" ]; then
  scripts/install-etcd.sh
  for program in etcdctl etcd; do ln -sf "../../etcd/usr/bin/$program" "$folder/bin/$program"; done
fi
