# The known differences between each preset and the cluster that it imitates. presets.long.test.ts fails on a
# difference that is not listed here, and on a pattern that matches none. `npm run weave` copies the texts to the manual.

- in: [kubeadm, minikube]
  what: The cluster has the Gateway API's CRDs and the IngressClass `kubelab`
  why: The [built-in add-ons](../addons.md) are on, so that you need not install them
  extra: [CustomResourceDefinition *.gateway.networking.k8s.io, IngressClass kubelab]

- in: [kubeadm]
  what: The StorageClasses `standard` and `shared` exist, but neither is the default
  why: Exercises on dynamic provisioning need a provisioner
  extra:
    - 'StorageClass standard: node.storage.kubelab.dev WaitForFirstConsumer'
    - 'StorageClass shared: shared.storage.kubelab.dev Immediate'

- in: [kubeadm, minikube]
  what: On your machine, the user is `kubernetes-admin` in the group `system:masters`
  why: It bypasses RBAC, so you can repair a cluster whose roles you have broken
  missing: ['kubeconfig of the user: certificate *']
  extra: ['kubeconfig of the user: certificate CN=kubernetes-admin O=system:masters']

- in: [kubeadm]
  what: The static pod manifests have the mode 644 instead of 600
  why: kubelab runs as your user, and reads them to find out whether you have edited them
  missing: ['file controlplane:/etc/kubernetes/manifests/*: -rw-------']
  extra: ['file controlplane:/etc/kubernetes/manifests/*: -rw-r--r--']

- in: [kubeadm]
  what: The keys of the etcd and front proxy CAs are not on the node
  why: kubelab signs and renews these certificates on your machine. The keys are in the lab's folder `pki`
  missing: ['file controlplane:/etc/kubernetes/pki/etcd/ca.key: *', 'file controlplane:/etc/kubernetes/pki/front-proxy-ca.key: *']

- in: [kubeadm]
  what: There is no `/var/lib/kubelet/instance-config.yaml`
  why: Only the program `kubeadm` reads it
  missing: ['file controlplane:/var/lib/kubelet/instance-config.yaml: *']

- in: [kubeadm, minikube, kind]
  what: There is no bootstrap token
  why: kubelab gives the nodes their certificates, and creates a token only for a node that joins later
  missing: [Secret kube-system/bootstrap-token-*]

- in: [kubeadm, minikube, kind]
  what: There are roles and bindings named `kubelab:…`, and `system:coredns` has two more subjects
  why: kubelab's own components need these permissions
  extra:
    - Role */kubelab:*
    - RoleBinding */kubelab:*
    - ClusterRole kubelab:*
    - ClusterRoleBinding kubelab:*
    - 'ClusterRoleBinding system:coredns: system:coredns for User system:kube-dns'
    - 'ClusterRoleBinding system:coredns: system:coredns for ServiceAccount kube-dns'

- in: [kubeadm, minikube, kind]
  what: The binding `kubeadm:cluster-admins` refers to a ClusterRole of the same name, which has the rules of `cluster-admin`
  why: The API server creates it in every lab, and the role of an existing binding cannot be changed
  missing: ['ClusterRoleBinding kubeadm:cluster-admins: cluster-admin for *']
  extra: ['ClusterRole kubeadm:cluster-admins: *', 'ClusterRoleBinding kubeadm:cluster-admins: kubeadm:cluster-admins for *']

- in: [kubeadm, minikube]
  what: '`kube-public` has the ConfigMap `local-registry-hosting`'
  why: It tells tools such as Tilt about the lab's registry
  extra: ['ConfigMap kube-public/local-registry-hosting: *']

- in: [minikube, kind]
  what: The node has none of kubeadm's manifests, certificates, kubeconfigs and kubelet files
  why: The control plane runs outside the nodes, which is faster. Its pods are placeholders with the same resource requests
  missing: ['file *']

- in: [minikube]
  what: kubeadm's ConfigMaps and the roles for joining nodes are missing, and so are the kubeconfigs on the node
  why: Only the program `kubeadm` uses them, and minikube's courses do not run it
  missing:
    - ConfigMap kube-system/kubeadm-config*
    - ConfigMap kube-system/kubelet-config*
    - Role */kubeadm:*
    - RoleBinding */kubeadm:*
    - ClusterRole kubeadm:get-nodes*
    - ClusterRoleBinding kubeadm:*for Group system:bootstrappers:*
    - ClusterRoleBinding kubeadm:*for Group system:nodes
    - ClusterRoleBinding kubeadm:apiserver-kubelet-client*
    - kubeconfig /etc/kubernetes/*

- in: [minikube, docker-desktop]
  what: >-
    Each node has the pods `dns-NODE` and `kube-proxy-NODE`, and there is no DaemonSet. Only the first node's DNS
    pod requests resources, so the system pods request 750m of CPU, as in minikube. In Docker Desktop, it is 850m
  why: DNS and kube-proxy are part of each node
  missing: [DaemonSet kube-system/kube-proxy*, 'Deployment kube-system/coredns: * replicas, requests cpu=100m memory=70Mi']
  extra: [Pod kube-system/dns-*, Pod kube-system/kube-proxy-*, 'Deployment kube-system/coredns: * replicas, requests nothing']

- in: [minikube]
  what: There is no kindnet, and kube-proxy and CoreDNS have no service accounts. kube-proxy also has no ConfigMap
  why: They are part of each node, and use certificates
  missing:
    - DaemonSet kube-system/kindnet*
    - ServiceAccount kube-system/coredns
    - ServiceAccount kube-system/kube-proxy
    - ConfigMap kube-system/kube-proxy*
    - Role* kube-system/kube-proxy*
    - ClusterRoleBinding kubeadm:node-proxier*

- in: [minikube, docker-desktop]
  what: There is no pod `storage-provisioner`
  why: The provisioner is part of the controller manager
  missing: ['*-provisioner*']

- in: [minikube]
  what: Nodes lack the labels `minikube.k8s.io/version`, `commit` and `updated_at`
  why: They describe the build of minikube that created the node
  missing: ['Node *: label minikube.k8s.io/commit=*', 'Node *: label minikube.k8s.io/updated_at=*', 'Node *: label minikube.k8s.io/version=*']

- in: [minikube]
  what: The binding `minikube-rbac` is missing
  why: It makes every pod in `kube-system` an administrator, which no built-in add-on needs
  missing: [ClusterRoleBinding minikube-rbac*]

- in: [docker-desktop]
  what: >-
    The node does not see your home folder, so a `hostPath` there is empty, and the pod gets a `HostPathEmpty` event.
    Add the folder to the node's [`mounts`](configuration.md)
  why: Pods from a course should not be able to read or change your files unless you allow it
  missing: ['folder *']

- in: [docker-desktop]
  what: There is no pod `vpnkit-controller`
  why: kubelab itself publishes Services on localhost
  missing: [Pod kube-system/vpnkit-controller*]

- in: [kind]
  what: >-
    A node's container is on two Docker networks. To get one address from `docker inspect`, use
    `{{.NetworkSettings.Networks.kind.IPAddress}}` instead of a `range`
  why: The components of a cluster find each other by names such as `etcd-1`, which would clash on the shared network `kind`
  extra: ['network *: kubelab-*']

- in: [kind]
  what: There is no namespace `local-path-storage`
  why: The provisioner is part of the controller manager
  missing: ['* local-path-storage*']

- in: [kind]
  what: The service accounts of kindnet and kube-proxy have no roles, and kube-proxy's ConfigMap has no kubeconfig
  why: Their pods [represent components of the node](kind.md), which use certificates
  missing: [ClusterRoleBinding kindnet*, ClusterRoleBinding kubeadm:node-proxier*, 'ConfigMap kube-system/kube-proxy: key kubeconfig.conf']
