/**
 * The Gateway API. `controller.ts` installs its kinds as the custom resources of `definitions.ts`; the other files are their schemas.
 * Its other part, `optional/gateway-api/` in `ingress`, serves them. Each joins by a line in its `../parts.ts`.
 */
import type { Registration } from '../../registration.ts';
import { gatewayApiInstaller } from './controller.ts';

export const gatewayApi: readonly Registration[] = [
  {
    name: 'gateway-api-installer',
    ownRole: 'system:controller:gateway-api-installer',
    make: (deps, { flags }) => (flags['gateway-api'] ? gatewayApiInstaller(deps) : undefined),
  },
];
