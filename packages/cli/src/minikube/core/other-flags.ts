/** The decisions about minikube's commands and flags that have no effect in kubelab. Pure. */
import type { Tool } from '../../stand-in/core/command-line.ts';
import { accepted, ignored, rejected } from '../../stand-in/core/decisions.ts';

const USE_SSH = 'the nodes have no SSH server, so use "minikube ssh" and "minikube cp"';
const USE_ADDONS = 'use "minikube addons list" to see what is built in';

export const REJECTED_COMMANDS: Tool['rejected'] = {
  'addons configure':
    'skip this step for metallb, which needs no addresses. For a registry, create an imagePullSecret',
  'addons images': `built-in add-ons have no images, so ${USE_ADDONS}`,
  'addons open': 'use "minikube dashboard" or "minikube service"',
  'cache list': 'use "minikube image ls"',
  'cache reload': 'use "minikube image load" with the names of the images',
  completion: 'use "kubelab completion", which also completes "kubelab minikube"',
  'config defaults': 'see "minikube start --help" for the values',
  'generate-docs': 'use "minikube COMMAND --help"',
  license: "read the file LICENSE in kubelab's folder",
  'podman-env': 'use "minikube image build" or "minikube image load"',
  'ssh-host': USE_SSH,
  'ssh-key': USE_SSH,
  'update-check': 'use "kubelab version"',
};

const NO_DOWNLOADS = "kubelab downloads none of minikube's files";
const BIND_MOUNT = 'the folder is a bind mount, which needs no file server';
const OWNERS = 'omit the flag, because the files keep the owners and modes that they have on the host';
const KEEPS_FAILED = ignored(
  'delete-on-failure',
  'a cluster that fails to start is kept, so that you can read its logs',
);
const NO_SSH = accepted('native-ssh=true', 'kubelab reaches the nodes without SSH');

/** The empty key lists the flags that every command accepts. */
export const DECISIONS: Tool['decisions'] = {
  '': [
    accepted(
      `v/v= vmodule= alsologtostderr logtostderr=true stderrthreshold= add_dir_header one_output skip_headers
       skip_log_headers log_backtrace_at= log_file_max_size= user= skip-audit`,
      'the commands have no debug log or audit log to configure',
    ),
    ignored(
      'log_dir= log_file=',
      'the commands write no log file. For the log of a node, run "minikube logs"',
    ),
    ignored('rootless', 'the cluster runs on the engine that "docker" uses, whether it is rootless or not'),
    rejected('b/bootstrapper=kubeadm', 'use kubeadm, or omit the flag'),
  ],
  start: [
    accepted('wait=', 'the command always waits until the whole cluster is ready'),
    accepted('embed-certs', 'the kubeconfig always contains the certificates'),
    accepted('force interactive=true', 'kubelab allows running as root, and prompts only in a terminal'),
    accepted('network-plugin= enable-default-cni', 'the nodes always use CNI'),
    accepted('auto-update-drivers=true cache-images=true preload=true preload-source=', NO_DOWNLOADS),
    accepted('disable-coredns-log', 'the DNS server logs no queries by default'),
    accepted('mount-9p-version= mount-ip= mount-msize= mount-port= mount-type=', BIND_MOUNT),
    NO_SSH,
    ignored('base-image= binary-mirror= image-mirror-country= image-repository= iso-url=', NO_DOWNLOADS),
    ignored(
      `vm disable-driver-mounts dns-proxy host-dns-resolver=true host-only-cidr= host-only-nic-type= nat-nic-type=
       no-vtx-check hyperkit-vpnkit-sock= hyperkit-vsock-ports= uuid= nfs-shares-root= hyperv-external-adapter=
       hyperv-use-external-switch hyperv-virtual-switch= kvm-hidden kvm-network= kvm-numa-count= kvm-qemu-uri=
       qemu-firmware-path= rosetta socket-vmnet-client-path= socket-vmnet-path=`,
      'the nodes are not virtual machines',
    ),
    ignored('ssh-ip-address= ssh-key= ssh-port= ssh-user=', 'the nodes run on this machine'),
    ignored('disk-size=', "the nodes use the free space of the host's disk"),
    rejected('network= static-ip= subnet=', 'omit the flag, and use the address that "minikube ip" prints'),
    rejected(
      'apiserver-port=8443',
      'omit the flag. kubelab chooses the port, and writes it to your kubeconfig',
    ),
    rejected(
      'cert-expiration=26280h|26280h0m0s',
      'omit the flag, because kubelab chooses how long certificates are valid',
    ),
    ignored('force-systemd', 'both cgroup drivers enforce the same limits'),
    rejected('cri-socket= docker-opt=', 'omit the flag, because kubelab configures the container runtime'),
    rejected('docker-env=', "omit the flag. The nodes take their proxy settings from the host's environment"),
    rejected('mount-uid=docker mount-gid=docker mount-options=', OWNERS),
    rejected('install-addons=true', 'omit the flag, and turn add-ons off with "minikube addons disable"'),
    ignored('disable-metrics', 'to turn off the metrics API, run "minikube addons disable metrics-server"'),
    ignored('auto-pause-interval= disable-optimizations trace=', 'kubelab has no such feature'),
    KEEPS_FAILED,
    rejected('g/gpus= kvm-gpu', 'omit the flag, because pods cannot use GPUs'),
    rejected('extra-disks=0', 'omit the flag, and use PersistentVolumeClaims for storage'),
    rejected('nfs-share=', 'use --mount-string HOST_PATH:NODE_PATH'),
    rejected('no-kubernetes', 'omit the flag. "minikube docker-env" also works while Kubernetes runs'),
  ],
  status: [rejected('w/watch', 'use "watch minikube status"')],
  stop: [
    accepted('keep-context-active', 'the context always stays in your kubeconfig'),
    accepted('cancel-scheduled', 'no stop is ever scheduled'),
    rejected('schedule=0s|0', 'use a command such as "sleep 300 && minikube stop"'),
  ],
  pause: [
    accepted('A/all-namespaces', 'the whole cluster is always paused'),
    rejected(
      'n/namespaces=kube-system,kubernetes-dashboard,istio-operator',
      'omit the flag to pause the whole cluster, or stop a workload with "kubectl scale --replicas=0"',
    ),
  ],
  unpause: [accepted('A/all-namespaces n/namespaces=', 'the whole cluster is always resumed')],
  service: [accepted('interval=', 'the command checks several times a second')],
  tunnel: [
    accepted('c/cleanup=true', 'the next tunnel always cleans up after one that was killed'),
    rejected(
      'bind-address=|127.0.0.1|localhost',
      'ports are published only on localhost. For other machines, use "kubectl port-forward --address"',
    ),
  ],
  dashboard: [
    rejected('port=0', 'omit the flag. The dashboard has a port of its own, which this command prints'),
  ],
  'addons list': [ignored('d/docs', 'all add-ons are described in docs/addons.md')],
  'addons enable': [
    accepted('force refresh', 'a built-in add-on has no checks to skip or credentials to refresh'),
    ignored('images= registries=', 'built-in add-ons need no images'),
  ],
  ssh: [NO_SSH],
  mount: [
    accepted('9p-version= ip= msize= port= type=', BIND_MOUNT),
    rejected('uid=docker gid=docker options=', OWNERS),
  ],
  logs: [
    rejected('problems', 'use "kubelab why -A" with the --name that "minikube profile list" shows as LAB'),
    rejected('audit last-start-only', 'omit the flag, because kubelab keeps no log of its commands'),
  ],
  kubectl: [ignored('ssh', 'kubectl runs on this machine')],
  'docker-env': [
    accepted('no-proxy ssh-add ssh-host', 'the engine is always reached through a local socket'),
  ],
  'cache add': [rejected('all', 'run the command once for each cluster, with --profile')],
  'image build': [accepted('all n/node=', 'every node gets the image')],
  'image save': [
    rejected('daemon remote', 'save the image to a file, and use "docker load" or "minikube image push"'),
  ],
  'node add': [
    KEEPS_FAILED,
    rejected('control-plane', 'create a cluster with "minikube start --ha"'),
    rejected('worker=true', 'add the node, and then use "kubectl cordon"'),
  ],
  'node start': [KEEPS_FAILED],
  'profile list': [
    accepted('l/light', 'the status check is always fast'),
    ignored('d/detailed', 'use "minikube node list" for the addresses'),
  ],
  version: [ignored('components', 'use "kubectl get nodes -o wide" for the versions on the nodes')],
};
