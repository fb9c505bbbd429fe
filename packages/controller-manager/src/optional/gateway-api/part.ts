/**
 * The Gateway API. `controller.ts` installs the CustomResourceDefinitions in `definitions.ts`; the other
 * files are their schemas. The data plane is `optional/gateway-api/` in `ingress`. Each part is registered in
 * its package's `optional/parts.ts`.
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
