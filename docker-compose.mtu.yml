# The same lab with smaller packets, for a VPN (KUBELAB_MTU, 1280 unless set):
# docker compose -f docker-compose.yml -f docker-compose.mtu.yml up
# Written by scripts/generate-compose.ts.

services:
  init:
    environment:
      KUBELAB_MTU: ${KUBELAB_MTU:-1280}

networks:
  default:
    driver_opts:
      com.docker.network.driver.mtu: ${KUBELAB_MTU:-1280}
