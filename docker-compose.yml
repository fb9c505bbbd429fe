# A lab as containers: docker compose up, then docker compose run --rm kubectl get nodes
# Written by scripts/generate-compose.ts from the same plan and the same commands as the docker driver.
# If port 6443 is in use: KUBELAB_PORT=16443 docker compose up
# docker push localhost:5001/web:1 makes an image available to all nodes; KUBELAB_REGISTRY_PORT changes the port.
# Before the first push: docker login localhost:5001 -u kubelab --password-stdin <lab/images/registry-password
# On Linux, node ports respond on localhost. For Docker Desktop, see docs/networking.md.
# If Docker rejects a capability such as CAP_SYSLOG: KUBELAB_CAP_SYSLOG=CHOWN docker compose up (docs/reference/nodes.md).
# After editing the source: docker compose up --build. After an update: docs/upgrading.md.
# Behind a proxy, or without a registry: docs/image.md.
#
# The "x-" blocks contain shared settings. "&name" names a block, and "<<: *name" copies it into a service.

# All services run from one image, which "init" builds.
x-image: &image
  image: kubelab:0.9.0-aa769e92
  pull_policy: never
  security_opt:
    - label=disable
  labels:
    kubelab.version: 0.9.0

# A service that keeps running. It starts after "init".
x-daemon: &daemon
  <<: *image
  restart: unless-stopped
  logging:
    driver: json-file
    options:
      max-size: 20m
      max-file: "2"
  depends_on:
    init:
      condition: service_completed_successfully

# A component of the cluster.
x-component: &component
  <<: *daemon
  stop_grace_period: 20s
  cpu_shares: 4096

# A component that only looks up the names of other components.
x-internal-component: &internal-component
  <<: *component
  dns_opt:
    - ndots:0

# A node runs containers itself, so it needs more privileges.
x-node: &node
  <<: *component
  security_opt:
    - label=disable
    - seccomp=unconfined
    - apparmor=unconfined
  entrypoint:
    - sh
    - /kubelab/packages/node/src/reap.sh
    - sh
    - /kubelab/images/member.sh
  environment:
    HTTP_PROXY: null
    http_proxy: null
    HTTPS_PROXY: null
    https_proxy: null
    NO_PROXY: null
    no_proxy: null
  cap_add:
    - SYS_ADMIN
    - NET_ADMIN
    - SYS_PTRACE
    - ${KUBELAB_CAP_DAC_READ_SEARCH:-DAC_READ_SEARCH}
    - ${KUBELAB_CAP_IPC_LOCK:-IPC_LOCK}
    - ${KUBELAB_CAP_IPC_OWNER:-IPC_OWNER}
    - ${KUBELAB_CAP_LEASE:-LEASE}
    - ${KUBELAB_CAP_LINUX_IMMUTABLE:-LINUX_IMMUTABLE}
    - ${KUBELAB_CAP_NET_BROADCAST:-NET_BROADCAST}
    - ${KUBELAB_CAP_SYSLOG:-SYSLOG}
    - ${KUBELAB_CAP_SYS_NICE:-SYS_NICE}
  device_cgroup_rules:
    - a *:* rwm
  cpu_period: 100000
  cpu_quota: 400000
  mem_limit: 4294967296
  tmpfs:
    - /run:mode=755,exec

# A command for "docker compose run".
x-tool: &tool
  <<: *image
  profiles:
    - tools
  init: true
  working_dir: /project

# A command that uses the host's network and Docker, as ./kubelab does.
x-lab-tool: &lab-tool
  <<: *tool
  environment:
    KUBELAB_COMPOSE_FOLDER: /project
    TINI_KILL_PROCESS_GROUP: "1"
    HTTP_PROXY: null
    http_proxy: null
    HTTPS_PROXY: null
    https_proxy: null
    NO_PROXY: null
    no_proxy: null
    KUBELAB_HELM_MIRROR: null
    KUBELAB_DEBUG: null
    NO_COLOR: null
  volumes:
    - .:/project
    - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock
  network_mode: host

services:
  # Creates the certificates and kubeconfigs in ./lab, and then exits.
  init:
    <<: *image
    command:
      - compose-init
      - --project=/project
      - --api-port=${KUBELAB_PORT:-6443}
    build:
      context: .
      dockerfile: images/Dockerfile
      args:
        NODE_BASE: ${NODE_BASE:-node:26-trixie-slim}
        HTTP_PROXY: null
        http_proxy: null
        HTTPS_PROXY: null
        https_proxy: null
        NO_PROXY: null
        no_proxy: null
        NPM_CONFIG_REGISTRY: null
        npm_config_registry: null
    environment:
      KUBELAB_ANY_ENGINE: null
    volumes:
      - ./lab:/lab
      - .:/project
      - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock

  # etcd stores the cluster's objects. etcd-lite is kubelab's implementation of it.
  etcd-1:
    <<: *internal-component
    command:
      - etcd-lite
      - --name=etcd-1
      - --data-dir=/var/lib/kubelab
      - --listen-client-urls=https://0.0.0.0:2379
      - --advertise-client-urls=https://etcd-1:2379
      - --listen-peer-urls=https://0.0.0.0:2380
      - --initial-advertise-peer-urls=https://etcd-1:2380
      - --initial-cluster=etcd-1=https://etcd-1:2380,etcd-2=https://etcd-2:2380,etcd-3=https://etcd-3:2380
      - --initial-cluster-token=lab
      - --heartbeat-interval=200
      - --election-timeout=1000
      - --max-txn-ops=4096
      - --cert-file=/etc/kubelab/pki/server.crt
      - --key-file=/etc/kubelab/pki/server.key
      - --trusted-ca-file=/etc/kubelab/pki/ca.crt
      - --client-cert-auth=true
      - --peer-cert-file=/etc/kubelab/pki/peer.crt
      - --peer-key-file=/etc/kubelab/pki/peer.key
      - --peer-trusted-ca-file=/etc/kubelab/pki/ca.crt
      - --peer-client-cert-auth=true
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-etcd-1-1
    hostname: etcd-1
    ports:
      - 127.0.0.1:12379:2379
    volumes:
      - ./lab/members/etcd-1:/etc/kubelab:ro
      - etcd-1:/var/lib/kubelab

  etcd-2:
    <<: *internal-component
    command:
      - etcd-lite
      - --name=etcd-2
      - --data-dir=/var/lib/kubelab
      - --listen-client-urls=https://0.0.0.0:2379
      - --advertise-client-urls=https://etcd-2:2379
      - --listen-peer-urls=https://0.0.0.0:2380
      - --initial-advertise-peer-urls=https://etcd-2:2380
      - --initial-cluster=etcd-1=https://etcd-1:2380,etcd-2=https://etcd-2:2380,etcd-3=https://etcd-3:2380
      - --initial-cluster-token=lab
      - --heartbeat-interval=200
      - --election-timeout=1000
      - --max-txn-ops=4096
      - --cert-file=/etc/kubelab/pki/server.crt
      - --key-file=/etc/kubelab/pki/server.key
      - --trusted-ca-file=/etc/kubelab/pki/ca.crt
      - --client-cert-auth=true
      - --peer-cert-file=/etc/kubelab/pki/peer.crt
      - --peer-key-file=/etc/kubelab/pki/peer.key
      - --peer-trusted-ca-file=/etc/kubelab/pki/ca.crt
      - --peer-client-cert-auth=true
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-etcd-2-1
    hostname: etcd-2
    ports:
      - 127.0.0.1:12380:2379
    volumes:
      - ./lab/members/etcd-2:/etc/kubelab:ro
      - etcd-2:/var/lib/kubelab

  etcd-3:
    <<: *internal-component
    command:
      - etcd-lite
      - --name=etcd-3
      - --data-dir=/var/lib/kubelab
      - --listen-client-urls=https://0.0.0.0:2379
      - --advertise-client-urls=https://etcd-3:2379
      - --listen-peer-urls=https://0.0.0.0:2380
      - --initial-advertise-peer-urls=https://etcd-3:2380
      - --initial-cluster=etcd-1=https://etcd-1:2380,etcd-2=https://etcd-2:2380,etcd-3=https://etcd-3:2380
      - --initial-cluster-token=lab
      - --heartbeat-interval=200
      - --election-timeout=1000
      - --max-txn-ops=4096
      - --cert-file=/etc/kubelab/pki/server.crt
      - --key-file=/etc/kubelab/pki/server.key
      - --trusted-ca-file=/etc/kubelab/pki/ca.crt
      - --client-cert-auth=true
      - --peer-cert-file=/etc/kubelab/pki/peer.crt
      - --peer-key-file=/etc/kubelab/pki/peer.key
      - --peer-trusted-ca-file=/etc/kubelab/pki/ca.crt
      - --peer-client-cert-auth=true
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-etcd-3-1
    hostname: etcd-3
    ports:
      - 127.0.0.1:12381:2379
    volumes:
      - ./lab/members/etcd-3:/etc/kubelab:ro
      - etcd-3:/var/lib/kubelab

  # The API servers are the only components that connect to etcd.
  apiserver-1:
    <<: *component
    command: &apiserver-command
      - apiserver
      - --bind-address=0.0.0.0
      - --secure-port=6443
      - --grpc-port=6444
      - --etcd-servers=https://etcd-1:2379,https://etcd-2:2379,https://etcd-3:2379
      - --etcd-cafile=/etc/kubelab/pki/etcd-ca.crt
      - --etcd-certfile=/etc/kubelab/pki/apiserver-etcd-client.crt
      - --etcd-keyfile=/etc/kubelab/pki/apiserver-etcd-client.key
      - --etcd-compaction-interval=1800s
      - --client-ca-file=/etc/kubelab/pki/ca.crt
      - --tls-cert-file=/etc/kubelab/pki/apiserver.crt
      - --tls-private-key-file=/etc/kubelab/pki/apiserver.key
      - --service-cluster-ip-range=10.96.0.0/16
      - --service-account-issuer=https://kubernetes.default.svc.cluster.local
      - --service-account-jwks-uri=https://kubernetes.default.svc.cluster.local/openid/v1/jwks
      - --service-account-key-file=/etc/kubelab/pki/sa.pub
      - --service-account-signing-key-file=/etc/kubelab/pki/sa.key
      - --kubelet-certificate-authority=/etc/kubelab/pki/ca.crt
      - --kubelet-client-certificate=/etc/kubelab/pki/apiserver-kubelet-client.crt
      - --kubelet-client-key=/etc/kubelab/pki/apiserver-kubelet-client.key
      - --member-logs-endpoint=https://images-1:5443
      - --proxy-client-cert-file=/etc/kubelab/pki/front-proxy-client.crt
      - --proxy-client-key-file=/etc/kubelab/pki/front-proxy-client.key
      - --requestheader-client-ca-file=/etc/kubelab/pki/front-proxy-ca.crt
      - --requestheader-allowed-names=front-proxy-client
      - --default-not-ready-toleration-seconds=30
      - --default-unreachable-toleration-seconds=0
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-apiserver-1-1
    hostname: apiserver-1
    depends_on:
      init:
        condition: service_completed_successfully
      etcd-1:
        condition: service_started
      etcd-2:
        condition: service_started
      etcd-3:
        condition: service_started
    volumes:
      - ./lab/members/apiserver-1:/etc/kubelab:ro

  apiserver-2:
    <<: *component
    command: *apiserver-command
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-apiserver-2-1
    hostname: apiserver-2
    depends_on:
      init:
        condition: service_completed_successfully
      etcd-1:
        condition: service_started
      etcd-2:
        condition: service_started
      etcd-3:
        condition: service_started
    volumes:
      - ./lab/members/apiserver-2:/etc/kubelab:ro

  # The load balancer in front of the API servers and the Ingress ports of the nodes.
  lb-1:
    <<: *internal-component
    command:
      - lb
      - --listen=0.0.0.0:6443
      - --backends=apiserver-1:6443,apiserver-2:6443
      - --forward=0.0.0.0:80=node-1:80|node-2:80|node-3:80,0.0.0.0:443=node-1:443|node-2:443|node-3:443
      - --metrics-bind-address=0.0.0.0:9101
      - --metrics-access-servers=https://apiserver-1:6443,https://apiserver-2:6443
      - --pki-dir=/etc/kubelab/pki
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-lb-1-1
    hostname: lb-1
    ports:
      - 127.0.0.1:${KUBELAB_PORT:-6443}:6443
      - 127.0.0.1:${KUBELAB_WEB_PORT:-6080}:80
      - 127.0.0.1:${KUBELAB_WEB_TLS_PORT:-6043}:443
    volumes:
      - ./lab/members/lb-1:/etc/kubelab:ro

  # The lab's registry and image cache. It also stops and starts containers for the dashboard.
  images-1:
    <<: *component
    command:
      - images
      - --listen=0.0.0.0:5443
      - --client-ca-file=/etc/kubelab/pki/ca.crt
      - --tls-cert-file=/etc/kubelab/pki/server.crt
      - --tls-private-key-file=/etc/kubelab/pki/server.key
      - --images-dir=/var/lib/kubelab
      - --registry-listen=0.0.0.0:5000
      - --metrics-bind-address=0.0.0.0:9102
      - --metrics-access-servers=https://apiserver-1:6443,https://apiserver-2:6443
      - --member-pods-server=https://lb-1:6443
      - --host-routes=10.244.0.0/16,10.96.0.0/16
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-images-1-1
    hostname: images-1
    ports:
      - 127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}:5000
    environment:
      HTTP_PROXY: null
      http_proxy: null
      HTTPS_PROXY: null
      https_proxy: null
      NO_PROXY: null
      no_proxy: null
      KUBELAB_IMAGES_CACHE_DIR: /var/cache/kubelab-images
      KUBELAB_IMAGES_CONFIG_DIR: /etc/kubelab
    volumes:
      - ./lab/members/images-1:/etc/kubelab:ro
      - ./lab/images:/var/lib/kubelab
      - ./lab/image-cache:/var/cache/kubelab-images
      - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock

  # Each node runs a container runtime, the kubelet and kube-proxy.
  node-1:
    <<: *node
    command:
      - node
      - --name=node-1
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=10.244.0.0/16
      - --service-cluster-ip-range=10.96.0.0/16
      - --cluster-dns=10.96.0.10
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-1-1
    hostname: node-1
    volumes:
      - ./lab/members/node-1:/etc/kubelab:ro
      - node-1:/var/lib/kubelab
      - shared:/var/lib/shared-volumes
      - node-1_data:/data
      - node-1_etc_kubernetes:/etc/kubernetes
      - node-1_home:/home
      - node-1_mnt:/mnt
      - node-1_opt_local-path-provisioner:/opt/local-path-provisioner
      - node-1_root:/root
      - node-1_srv:/srv
      - node-1_tmp:/tmp
      - node-1_var:/var

  node-2:
    <<: *node
    command:
      - node
      - --name=node-2
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=10.244.0.0/16
      - --service-cluster-ip-range=10.96.0.0/16
      - --cluster-dns=10.96.0.10
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-2-1
    hostname: node-2
    volumes:
      - ./lab/members/node-2:/etc/kubelab:ro
      - node-2:/var/lib/kubelab
      - shared:/var/lib/shared-volumes
      - node-2_data:/data
      - node-2_etc_kubernetes:/etc/kubernetes
      - node-2_home:/home
      - node-2_mnt:/mnt
      - node-2_opt_local-path-provisioner:/opt/local-path-provisioner
      - node-2_root:/root
      - node-2_srv:/srv
      - node-2_tmp:/tmp
      - node-2_var:/var

  node-3:
    <<: *node
    command:
      - node
      - --name=node-3
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=10.244.0.0/16
      - --service-cluster-ip-range=10.96.0.0/16
      - --cluster-dns=10.96.0.10
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-3-1
    hostname: node-3
    volumes:
      - ./lab/members/node-3:/etc/kubelab:ro
      - node-3:/var/lib/kubelab
      - shared:/var/lib/shared-volumes
      - node-3_data:/data
      - node-3_etc_kubernetes:/etc/kubernetes
      - node-3_home:/home
      - node-3_mnt:/mnt
      - node-3_opt_local-path-provisioner:/opt/local-path-provisioner
      - node-3_root:/root
      - node-3_srv:/srv
      - node-3_tmp:/tmp
      - node-3_var:/var

  # node-4 and node-5 only run if you name them: docker compose up -d node-4
  node-4:
    <<: *node
    command:
      - node
      - --name=node-4
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=10.244.0.0/16
      - --service-cluster-ip-range=10.96.0.0/16
      - --cluster-dns=10.96.0.10
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-4-1
    profiles:
      - node-4
    hostname: node-4
    volumes:
      - ./lab/members/node-4:/etc/kubelab:ro
      - node-4:/var/lib/kubelab
      - shared:/var/lib/shared-volumes
      - node-4_data:/data
      - node-4_etc_kubernetes:/etc/kubernetes
      - node-4_home:/home
      - node-4_mnt:/mnt
      - node-4_opt_local-path-provisioner:/opt/local-path-provisioner
      - node-4_root:/root
      - node-4_srv:/srv
      - node-4_tmp:/tmp
      - node-4_var:/var

  node-5:
    <<: *node
    command:
      - node
      - --name=node-5
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=10.244.0.0/16
      - --service-cluster-ip-range=10.96.0.0/16
      - --cluster-dns=10.96.0.10
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-5-1
    profiles:
      - node-5
    hostname: node-5
    volumes:
      - ./lab/members/node-5:/etc/kubelab:ro
      - node-5:/var/lib/kubelab
      - shared:/var/lib/shared-volumes
      - node-5_data:/data
      - node-5_etc_kubernetes:/etc/kubernetes
      - node-5_home:/home
      - node-5_mnt:/mnt
      - node-5_opt_local-path-provisioner:/opt/local-path-provisioner
      - node-5_root:/root
      - node-5_srv:/srv
      - node-5_tmp:/tmp
      - node-5_var:/var

  # The controller managers elect a leader, which runs the controllers.
  controller-manager-1:
    <<: *internal-component
    command:
      - controller-manager
      - --kubeconfig=/etc/kubelab/controller-manager.conf
      - --bind-address=0.0.0.0
      - --secure-port=10257
      - --leader-elect-identity=controller-manager-1
      - --leader-elect-lease-duration=4s
      - --leader-elect-renew-deadline=3s
      - --leader-elect-retry-period=1s
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --cluster-cidr=10.244.0.0/16
      - --service-cluster-ip-range=10.96.0.0/16
      - --cluster-dns-ip=10.96.0.10
      - --cluster-domain=cluster.local
      - --load-balancer-range=auto
      - --gateway-api=true
      - --use-service-account-credentials=true
      - --root-ca-file=/etc/kubelab/pki/ca.crt
      - --cluster-signing-cert-file=/etc/kubelab/pki/ca.crt
      - --cluster-signing-key-file=/etc/kubelab/pki/ca.key
      - --service-account-private-key-file=/etc/kubelab/pki/sa.key
      - --node-monitor-period=500ms
      - --node-monitor-grace-period=3500ms
      - --node-startup-grace-period=30000ms
      - --unhealthy-zone-threshold=0.55
      - --node-eviction-rate=100
      - --secondary-node-eviction-rate=0.1
      - --large-cluster-size-threshold=0
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-controller-manager-1-1
    hostname: controller-manager-1
    volumes:
      - ./lab/members/controller-manager-1:/etc/kubelab:ro

  controller-manager-2:
    <<: *internal-component
    command:
      - controller-manager
      - --kubeconfig=/etc/kubelab/controller-manager.conf
      - --bind-address=0.0.0.0
      - --secure-port=10257
      - --leader-elect-identity=controller-manager-2
      - --leader-elect-lease-duration=4s
      - --leader-elect-renew-deadline=3s
      - --leader-elect-retry-period=1s
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --cluster-cidr=10.244.0.0/16
      - --service-cluster-ip-range=10.96.0.0/16
      - --cluster-dns-ip=10.96.0.10
      - --cluster-domain=cluster.local
      - --load-balancer-range=auto
      - --gateway-api=true
      - --use-service-account-credentials=true
      - --root-ca-file=/etc/kubelab/pki/ca.crt
      - --cluster-signing-cert-file=/etc/kubelab/pki/ca.crt
      - --cluster-signing-key-file=/etc/kubelab/pki/ca.key
      - --service-account-private-key-file=/etc/kubelab/pki/sa.key
      - --node-monitor-period=500ms
      - --node-monitor-grace-period=3500ms
      - --node-startup-grace-period=30000ms
      - --unhealthy-zone-threshold=0.55
      - --node-eviction-rate=100
      - --secondary-node-eviction-rate=0.1
      - --large-cluster-size-threshold=0
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-controller-manager-2-1
    hostname: controller-manager-2
    volumes:
      - ./lab/members/controller-manager-2:/etc/kubelab:ro

  # The schedulers elect a leader, which assigns pods to nodes.
  scheduler-1:
    <<: *internal-component
    command:
      - scheduler
      - --kubeconfig=/etc/kubelab/scheduler.conf
      - --bind-address=0.0.0.0
      - --secure-port=10259
      - --leader-elect-identity=scheduler-1
      - --leader-elect-lease-duration=4s
      - --leader-elect-renew-deadline=3s
      - --leader-elect-retry-period=1s
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-scheduler-1-1
    hostname: scheduler-1
    volumes:
      - ./lab/members/scheduler-1:/etc/kubelab:ro

  scheduler-2:
    <<: *internal-component
    command:
      - scheduler
      - --kubeconfig=/etc/kubelab/scheduler.conf
      - --bind-address=0.0.0.0
      - --secure-port=10259
      - --leader-elect-identity=scheduler-2
      - --leader-elect-lease-duration=4s
      - --leader-elect-renew-deadline=3s
      - --leader-elect-retry-period=1s
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-scheduler-2-1
    hostname: scheduler-2
    volumes:
      - ./lab/members/scheduler-2:/etc/kubelab:ro

  # The dashboard. To get its URL: docker compose run --rm kubelab open
  dashboard-1:
    <<: *internal-component
    command:
      - dashboard
      - --lab=lab
      - --listen=0.0.0.0:6480
      - --servers=https://apiserver-1:6443,https://apiserver-2:6443
      - --certificate-authority=/etc/kubelab/pki/ca.crt
      - --client-certificate=/etc/kubelab/pki/dashboard.crt
      - --client-key=/etc/kubelab/pki/dashboard.key
      - --control=https://images-1:5443
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}
      - --metrics-bind-address=0.0.0.0:9103
      - --metrics-access-servers=https://apiserver-1:6443,https://apiserver-2:6443
      - --print-url=http://127.0.0.1:${KUBELAB_DASHBOARD_PORT:-6480}
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-dashboard-1-1
    hostname: dashboard-1
    ports:
      - 127.0.0.1:${KUBELAB_DASHBOARD_PORT:-6480}:6480
    volumes:
      - ./lab/members/dashboard-1:/etc/kubelab:ro

  # Forwards node ports from the host's loopback address.
  publisher:
    <<: *daemon
    command:
      - publisher
      - --server=https://127.0.0.1:${KUBELAB_PORT:-6443}
    network_mode: host
    userns_mode: host
    cap_drop:
      - ALL
    cap_add:
      - DAC_OVERRIDE
    volumes:
      - ./lab/members/images-1:/etc/kubelab:ro

  # The tools, as in: docker compose run --rm kubectl get nodes
  kubectl:
    <<: *tool
    entrypoint:
      - sh
      - /kubelab/images/tools.sh
      - kubectl
      - --server=https://lb-1:6443
    environment:
      KUBELAB_COMPOSE_FOLDER: /project
      TINI_KILL_PROCESS_GROUP: "1"
      NO_PROXY: lb-1
    volumes:
      - .:/project

  kubelab:
    <<: *lab-tool
    entrypoint:
      - sh
      - /kubelab/images/tools.sh
      - kubelab

  shell:
    <<: *lab-tool
    entrypoint:
      - sh
      - /kubelab/images/tools.sh
      - shell

volumes:
  etcd-1: {}
  etcd-2: {}
  etcd-3: {}
  node-1: {}
  node-1_data: {}
  node-1_etc_kubernetes: {}
  node-1_home: {}
  node-1_mnt: {}
  node-1_opt_local-path-provisioner: {}
  node-1_root: {}
  node-1_srv: {}
  node-1_tmp: {}
  node-1_var: {}
  node-2: {}
  node-2_data: {}
  node-2_etc_kubernetes: {}
  node-2_home: {}
  node-2_mnt: {}
  node-2_opt_local-path-provisioner: {}
  node-2_root: {}
  node-2_srv: {}
  node-2_tmp: {}
  node-2_var: {}
  node-3: {}
  node-3_data: {}
  node-3_etc_kubernetes: {}
  node-3_home: {}
  node-3_mnt: {}
  node-3_opt_local-path-provisioner: {}
  node-3_root: {}
  node-3_srv: {}
  node-3_tmp: {}
  node-3_var: {}
  node-4: {}
  node-4_data: {}
  node-4_etc_kubernetes: {}
  node-4_home: {}
  node-4_mnt: {}
  node-4_opt_local-path-provisioner: {}
  node-4_root: {}
  node-4_srv: {}
  node-4_tmp: {}
  node-4_var: {}
  node-5: {}
  node-5_data: {}
  node-5_etc_kubernetes: {}
  node-5_home: {}
  node-5_mnt: {}
  node-5_opt_local-path-provisioner: {}
  node-5_root: {}
  node-5_srv: {}
  node-5_tmp: {}
  node-5_var: {}
  shared: {}
