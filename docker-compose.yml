# A lab as containers: docker compose up, then docker compose run --rm kubectl get nodes
# Written by scripts/generate-compose.ts from the same plan and the same commands as the docker driver.
# If port 6443 is in use: KUBELAB_PORT=16443 docker compose up
# docker push localhost:5001/web:1 makes an image available to all nodes; KUBELAB_REGISTRY_PORT changes the port.
# Before the first push: docker login localhost:5001 -u kubelab --password-stdin <lab/images/registry-password
# On Linux, node ports respond on localhost. For Docker Desktop, see docs/networking.md.
# If Docker rejects a capability such as CAP_SYSLOG: KUBELAB_CAP_SYSLOG=CHOWN docker compose up (docs/reference/nodes.md).
# After editing the source: docker compose up --build. After an update: docs/upgrading.md.
# Behind a proxy, or without a registry: docs/image.md.
services:
  init:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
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
    security_opt:
      - label=disable
    environment:
      KUBELAB_ANY_ENGINE: null
    command:
      - compose-init
      - --project=/project
      - --api-port=${KUBELAB_PORT:-6443}
    volumes:
      - ./lab:/lab
      - .:/project
      - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock
    labels:
      kubelab.version: 0.9.0
  etcd-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-etcd-1-1
    hostname: etcd-1
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
    ports:
      - 127.0.0.1:12379:2379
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
    volumes:
      - ./lab/members/etcd-1:/etc/kubelab:ro
      - etcd-1:/var/lib/kubelab
    labels:
      kubelab.version: 0.9.0
  etcd-2:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-etcd-2-1
    hostname: etcd-2
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
    ports:
      - 127.0.0.1:12380:2379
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
    volumes:
      - ./lab/members/etcd-2:/etc/kubelab:ro
      - etcd-2:/var/lib/kubelab
    labels:
      kubelab.version: 0.9.0
  etcd-3:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-etcd-3-1
    hostname: etcd-3
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
    ports:
      - 127.0.0.1:12381:2379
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
    volumes:
      - ./lab/members/etcd-3:/etc/kubelab:ro
      - etcd-3:/var/lib/kubelab
    labels:
      kubelab.version: 0.9.0
  apiserver-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-apiserver-1-1
    hostname: apiserver-1
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
      etcd-1:
        condition: service_started
      etcd-2:
        condition: service_started
      etcd-3:
        condition: service_started
    command:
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
    volumes:
      - ./lab/members/apiserver-1:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  apiserver-2:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-apiserver-2-1
    hostname: apiserver-2
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
      etcd-1:
        condition: service_started
      etcd-2:
        condition: service_started
      etcd-3:
        condition: service_started
    command:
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
    volumes:
      - ./lab/members/apiserver-2:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  lb-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-lb-1-1
    hostname: lb-1
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
    ports:
      - 127.0.0.1:${KUBELAB_PORT:-6443}:6443
      - 127.0.0.1:${KUBELAB_WEB_PORT:-6080}:80
      - 127.0.0.1:${KUBELAB_WEB_TLS_PORT:-6043}:443
    command:
      - lb
      - --listen=0.0.0.0:6443
      - --backends=apiserver-1:6443,apiserver-2:6443
      - --forward=0.0.0.0:80=node-1:80|node-2:80|node-3:80,0.0.0.0:443=node-1:443|node-2:443|node-3:443
      - --metrics-bind-address=0.0.0.0:9101
      - --metrics-access-servers=https://apiserver-1:6443,https://apiserver-2:6443
      - --pki-dir=/etc/kubelab/pki
    volumes:
      - ./lab/members/lb-1:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  images-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-images-1-1
    hostname: images-1
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
    ports:
      - 127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}:5000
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
    labels:
      kubelab.version: 0.9.0
  node-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-1-1
    hostname: node-1
    restart: unless-stopped
    security_opt:
      - label=disable
      - seccomp=unconfined
      - apparmor=unconfined
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    labels:
      kubelab.version: 0.9.0
  node-2:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-2-1
    hostname: node-2
    restart: unless-stopped
    security_opt:
      - label=disable
      - seccomp=unconfined
      - apparmor=unconfined
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    labels:
      kubelab.version: 0.9.0
  node-3:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-3-1
    hostname: node-3
    restart: unless-stopped
    security_opt:
      - label=disable
      - seccomp=unconfined
      - apparmor=unconfined
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    labels:
      kubelab.version: 0.9.0
  node-4:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-4-1
    profiles:
      - node-4
    hostname: node-4
    restart: unless-stopped
    security_opt:
      - label=disable
      - seccomp=unconfined
      - apparmor=unconfined
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    labels:
      kubelab.version: 0.9.0
  node-5:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-node-5-1
    profiles:
      - node-5
    hostname: node-5
    restart: unless-stopped
    security_opt:
      - label=disable
      - seccomp=unconfined
      - apparmor=unconfined
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    labels:
      kubelab.version: 0.9.0
  controller-manager-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-controller-manager-1-1
    hostname: controller-manager-1
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    volumes:
      - ./lab/members/controller-manager-1:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  controller-manager-2:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-controller-manager-2-1
    hostname: controller-manager-2
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    volumes:
      - ./lab/members/controller-manager-2:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  scheduler-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-scheduler-1-1
    hostname: scheduler-1
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    volumes:
      - ./lab/members/scheduler-1:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  scheduler-2:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-scheduler-2-1
    hostname: scheduler-2
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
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
    volumes:
      - ./lab/members/scheduler-2:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  dashboard-1:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    container_name: ${COMPOSE_PROJECT_NAME:-kubelab}-dashboard-1-1
    hostname: dashboard-1
    dns_opt:
      - ndots:0
    restart: unless-stopped
    security_opt:
      - label=disable
    stop_grace_period: 20s
    cpu_shares: 4096
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
    ports:
      - 127.0.0.1:${KUBELAB_DASHBOARD_PORT:-6480}:6480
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
    volumes:
      - ./lab/members/dashboard-1:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  publisher:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    network_mode: host
    userns_mode: host
    restart: unless-stopped
    cap_drop:
      - ALL
    cap_add:
      - DAC_OVERRIDE
    security_opt:
      - label=disable
    logging:
      driver: json-file
      options:
        max-size: 20m
        max-file: "2"
    depends_on:
      init:
        condition: service_completed_successfully
    command:
      - publisher
      - --server=https://127.0.0.1:${KUBELAB_PORT:-6443}
    volumes:
      - ./lab/members/images-1:/etc/kubelab:ro
    labels:
      kubelab.version: 0.9.0
  kubectl:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    profiles:
      - tools
    entrypoint:
      - sh
      - /kubelab/images/tools.sh
      - kubectl
      - --server=https://lb-1:6443
    init: true
    environment:
      KUBELAB_COMPOSE_FOLDER: /project
      TINI_KILL_PROCESS_GROUP: "1"
      NO_PROXY: lb-1
    working_dir: /project
    volumes:
      - .:/project
    security_opt:
      - label=disable
    labels:
      kubelab.version: 0.9.0
  kubelab:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    profiles:
      - tools
    entrypoint:
      - sh
      - /kubelab/images/tools.sh
      - kubelab
    init: true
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
    working_dir: /project
    volumes:
      - .:/project
      - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock
    security_opt:
      - label=disable
    network_mode: host
    labels:
      kubelab.version: 0.9.0
  shell:
    image: kubelab:0.9.0-aa769e92
    pull_policy: never
    profiles:
      - tools
    entrypoint:
      - sh
      - /kubelab/images/tools.sh
      - shell
    init: true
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
    working_dir: /project
    volumes:
      - .:/project
      - ${DOCKER_SOCKET:-/var/run/docker.sock}:/var/run/docker.sock
    security_opt:
      - label=disable
    network_mode: host
    labels:
      kubelab.version: 0.9.0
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
