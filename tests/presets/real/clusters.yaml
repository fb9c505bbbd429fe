# What the real clusters have, in the words of ../facts.ts, with the source of each fact.
#   topics        the facts that are compared, by their first word; the default is all
#   controlPlane  the node for which the facts in kubeadm-init.yaml hold
#   fromKubeadm   a regular expression that selects those facts
#   nodes         each has the labels in `kubelet`

kubelet:
  source: the output of "kubectl get nodes --show-labels" that is cited for minikube and Docker Desktop
  labels:
    - beta.kubernetes.io/arch=ARCH
    - beta.kubernetes.io/os=linux
    - kubernetes.io/arch=ARCH
    - kubernetes.io/hostname=NODE
    - kubernetes.io/os=linux

kubeadm:
  controlPlane: controlplane
  nodes: [controlplane, node01]
  fromKubeadm: .
  sources:
    - source: &by-kubeadm Kubernetes' namespaces, and the binding that gives admin.conf its permissions, which a dry run does not print
      facts: &of-every-cluster
        - Namespace default
        - Namespace kube-node-lease
        - Namespace kube-public
        - Namespace kube-system
        - 'ClusterRoleBinding kubeadm:cluster-admins: cluster-admin for Group kubeadm:cluster-admins'
    - source: the instructions that "kubeadm init" prints, which copy admin.conf
      facts:
        - 'file controlplane:/root/.kube/config: -rw-------'
        - 'kubeconfig of the user: context kubernetes-admin@kubernetes, cluster kubernetes, user kubernetes-admin'
        - 'kubeconfig of the user: certificate CN=kubernetes-admin O=kubeadm:cluster-admins'

# minikube start --nodes 2
minikube:
  controlPlane: minikube
  nodes: [minikube, minikube-m02]
  # minikube removes the taint and one replica of CoreDNS, and keeps its certificates in /var/lib/minikube/certs.
  fromKubeadm: '^(?!.*: taint|Deployment|file .*/pki/)'
  sources:
    - {source: *by-kubeadm, facts: *of-every-cluster}
    - source: >-
        github.com/kubernetes/minikube at eb25dbc7, pkg/minikube/bootstrapper/kubeadm/kubeadm.go, and published
        output of "kubectl get nodes --show-labels" for minikube 1.37
      facts:
        - 'Node minikube: label minikube.k8s.io/commit=COMMIT'
        - 'Node minikube: label minikube.k8s.io/name=minikube'
        - 'Node minikube: label minikube.k8s.io/primary=true'
        - 'Node minikube: label minikube.k8s.io/updated_at=TIME'
        - 'Node minikube: label minikube.k8s.io/version=VERSION'
        - 'Node minikube-m02: label minikube.k8s.io/commit=COMMIT'
        - 'Node minikube-m02: label minikube.k8s.io/name=minikube'
        - 'Node minikube-m02: label minikube.k8s.io/primary=false'
        - 'Node minikube-m02: label minikube.k8s.io/updated_at=TIME'
        - 'Node minikube-m02: label minikube.k8s.io/version=VERSION'
        - 'ClusterRoleBinding minikube-rbac: cluster-admin for ServiceAccount default'
    - source: minikube, pkg/minikube/node/start.go
      facts:
        - 'Deployment kube-system/coredns: 1 replicas, requests cpu=100m memory=70Mi'
    - source: minikube, pkg/minikube/cni/cni.go and kindnet.go
      facts:
        - 'DaemonSet kube-system/kindnet: requests cpu=100m memory=50Mi'
    - source: minikube, deploy/addons/storageclass and deploy/addons/storage-provisioner
      facts:
        - 'StorageClass standard: k8s.io/minikube-hostpath Immediate default'
        - 'Pod kube-system/storage-provisioner: on minikube, requests nothing'
        - ServiceAccount kube-system/storage-provisioner
        - 'ClusterRoleBinding storage-provisioner: system:persistent-volume-provisioner for ServiceAccount storage-provisioner'
        - 'Role kube-system/system:persistent-volume-provisioner: create,watch endpoints'
        - 'Role kube-system/system:persistent-volume-provisioner: create,get,update endpoints k8s.io-minikube-hostpath'
        - 'RoleBinding kube-system/system:persistent-volume-provisioner: system:persistent-volume-provisioner for ServiceAccount storage-provisioner'
    - source: minikube, pkg/minikube/kubeconfig/settings.go, pkg/minikube/bootstrapper/certs.go and pkg/util/crypto.go
      facts:
        - 'kubeconfig of the user: context minikube, cluster minikube, user minikube'
        - 'kubeconfig of the user: certificate CN=minikube-user O=system:masters'

# The cluster that Docker Desktop creates with kubeadm. Its source is not public, so only published output is compared.
docker-desktop:
  topics: [Node, Namespace, Pod, Deployment, DaemonSet, Service, StorageClass, context, folder]
  controlPlane: docker-desktop
  nodes: [docker-desktop]
  fromKubeadm: '^(Node .*: label|Pod|Deployment|DaemonSet|Service )'
  sources:
    - source: >-
        published output of "kubectl describe node", "get namespaces" and "get all -n kube-system" for Kubernetes
        1.34.1, which also confirms the facts from kubeadm
      facts:
        - Namespace default
        - Namespace kube-node-lease
        - Namespace kube-public
        - Namespace kube-system
        - 'Pod kube-system/storage-provisioner: on docker-desktop, requests nothing'
        - 'Pod kube-system/vpnkit-controller: on docker-desktop, requests nothing'
    - source: published output of "kubectl get storageclass"
      facts:
        - 'StorageClass hostpath: docker.io/hostpath Immediate default'
    - source: github.com/docker/for-mac/issues/4089
      facts:
        - 'kubeconfig of the user: context docker-desktop, cluster docker-desktop, user docker-desktop'
    - source: github.com/docker/desktop-feedback/issues/436, for macOS
      facts:
        - "folder docker-desktop: has the user's home folder"

# A control-plane node and a worker
kind:
  controlPlane: kind-control-plane
  nodes: [kind-control-plane, kind-worker]
  # kind gives the cluster in the nodes' kubeconfigs its own name.
  fromKubeadm: '^(?!kubeconfig)'
  sources:
    - {source: *by-kubeadm, facts: *of-every-cluster}
    - source: github.com/kubernetes-sigs/kind at fed26882, pkg/build/nodeimage/const_cni.go
      facts:
        - 'DaemonSet kube-system/kindnet: requests cpu=100m memory=50Mi'
        - ServiceAccount kube-system/kindnet
        - 'ClusterRoleBinding kindnet: kindnet for ServiceAccount kindnet'
    - source: kind, pkg/build/nodeimage/const_storage.go, without its RBAC objects and its ConfigMap
      facts:
        - Namespace local-path-storage
        - ServiceAccount local-path-storage/local-path-provisioner-service-account
        - 'Deployment local-path-storage/local-path-provisioner: 1 replicas, requests nothing'
        - 'StorageClass standard: rancher.io/local-path WaitForFirstConsumer default'
    - source: kind, pkg/cluster/internal/kubeconfig/internal/kubeconfig/read.go, which renames the entries of admin.conf
      facts:
        - 'kubeconfig of the user: context kind-kind, cluster kind-kind, user kind-kind'
        - 'kubeconfig of the user: certificate CN=kubernetes-admin O=kubeadm:cluster-admins'
    - source: kind, pkg/cluster/internal/providers/docker/provision.go
      facts:
        - 'network kind-control-plane: kind'
        - 'network kind-worker: kind'
