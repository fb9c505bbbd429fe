import { stringify } from 'yaml';
import { composeFile, composeMtuOverlay, composeOverlay } from '../packages/lab/src/compose/file.ts';

const HEADER = `# A lab as containers: docker compose up, then docker compose run --rm kubectl get nodes
# Written by scripts/generate-compose.ts from the same plan and the same commands as the docker driver.
# If port 6443 is in use: KUBELAB_PORT=16443 docker compose up
# docker push localhost:5001/web:1 makes an image available to all nodes; KUBELAB_REGISTRY_PORT changes the port.
# Before the first push: docker login localhost:5001 -u kubelab --password-stdin <lab/images/registry-password
# On Linux, node ports respond on localhost. For Docker Desktop, see docs/networking.md.
# If Docker rejects a capability such as CAP_SYSLOG: KUBELAB_CAP_SYSLOG=CHOWN docker compose up (docs/reference/nodes.md).
# After editing the source: docker compose up --build. After an update: docs/upgrading.md.
# Behind a proxy, or without a registry: docs/image.md.
`;

const overlayHeader = (family: string, what: string) => `# The same lab with ${what}:
# docker compose -f docker-compose.yml -f docker-compose.${family}.yml up
# Written by scripts/generate-compose.ts.
`;

const yaml = (content: unknown) => stringify(content, { lineWidth: 0, aliasDuplicateObjects: false });

/** Generates the Compose files for the repository root, keyed by file name. */
export function composeTexts(): Readonly<Record<string, string>> {
  return {
    'docker-compose.yml': `${HEADER}${yaml(composeFile())}`,
    'docker-compose.dual.yml': `${overlayHeader('dual', 'IPv4 and IPv6')}${yaml(composeOverlay('dual'))}`,
    'docker-compose.ipv6.yml': `${overlayHeader('ipv6', 'IPv6 for pods and Services')}${yaml(composeOverlay('ipv6'))}`,
    'docker-compose.mtu.yml': `${overlayHeader('mtu', 'smaller packets, for a VPN (KUBELAB_MTU, 1280 unless set)')}${yaml(composeMtuOverlay())}`,
  };
}
