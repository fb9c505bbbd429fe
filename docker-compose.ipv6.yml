# The same lab with IPv6 for pods and Services:
# docker compose -f docker-compose.yml -f docker-compose.ipv6.yml up
# Written by scripts/generate-compose.ts.

# Enables IPv6 in a node's container.
x-ipv6-node: &ipv6-node
  sysctls:
    net.ipv6.conf.all.disable_ipv6: "0"

services:
  init:
    command:
      - compose-init
      - --project=/project
      - --api-port=${KUBELAB_PORT:-6443}
      - --ip-family=ipv6

  apiserver-1:
    command: &apiserver-command
      - apiserver
      - "--bind-address=::"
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
      - --service-cluster-ip-range=fd00:10:96::/112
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

  apiserver-2:
    command: *apiserver-command

  images-1:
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

  node-1:
    <<: *ipv6-node
    command:
      - node
      - --name=node-1
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=fd00:10:244::/56
      - --service-cluster-ip-range=fd00:10:96::/112
      - --cluster-dns=fd00:10:96::a
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}

  node-2:
    <<: *ipv6-node
    command:
      - node
      - --name=node-2
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=fd00:10:244::/56
      - --service-cluster-ip-range=fd00:10:96::/112
      - --cluster-dns=fd00:10:96::a
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}

  node-3:
    <<: *ipv6-node
    command:
      - node
      - --name=node-3
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=fd00:10:244::/56
      - --service-cluster-ip-range=fd00:10:96::/112
      - --cluster-dns=fd00:10:96::a
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}

  node-4:
    <<: *ipv6-node
    command:
      - node
      - --name=node-4
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=fd00:10:244::/56
      - --service-cluster-ip-range=fd00:10:96::/112
      - --cluster-dns=fd00:10:96::a
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}

  node-5:
    <<: *ipv6-node
    command:
      - node
      - --name=node-5
      - --runtime=docker
      - --config-dir=/etc/kubelab
      - --data-dir=/var/lib/kubelab
      - --master=grpcs://apiserver-1:6444,grpcs://apiserver-2:6444
      - --kubelet-port=10250
      - --cluster-cidr=fd00:10:244::/56
      - --service-cluster-ip-range=fd00:10:96::/112
      - --cluster-dns=fd00:10:96::a
      - --cluster-domain=cluster.local
      - --node-capacity=cpu=4,memory=4Gi,pods=110
      - --node-lease-duration-seconds=4
      - --node-status-update-frequency=10s
      - --images-endpoint=https://images-1:5443
      - --registry-forward=127.0.0.1:${KUBELAB_REGISTRY_PORT:-5001}=images-1:5000
      - --published-web-ports=${KUBELAB_WEB_PORT:-6080}:${KUBELAB_WEB_TLS_PORT:-6043}

  controller-manager-1:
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
      - --cluster-cidr=fd00:10:244::/56
      - --service-cluster-ip-range=fd00:10:96::/112
      - --cluster-dns-ip=fd00:10:96::a
      - --cluster-domain=cluster.local
      - --load-balancer-range=auto,fd00:10:89::c9-fd00:10:89::fa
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

  controller-manager-2:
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
      - --cluster-cidr=fd00:10:244::/56
      - --service-cluster-ip-range=fd00:10:96::/112
      - --cluster-dns-ip=fd00:10:96::a
      - --cluster-domain=cluster.local
      - --load-balancer-range=auto,fd00:10:89::c9-fd00:10:89::fa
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

networks:
  default:
    enable_ipv6: true
    ipam:
      config:
        - subnet: fd00:10:89:0::/64
