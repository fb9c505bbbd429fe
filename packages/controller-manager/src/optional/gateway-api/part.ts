import type { Registration } from '../../registration.ts';
import { gatewayApiInstaller } from './controller.ts';

/** Installs the kinds of the Gateway API. The ingress controller serves them. */
export const gatewayApi: readonly Registration[] = [
  {
    name: 'gateway-api-installer',
    ownRole: 'system:controller:gateway-api-installer',
    make: (deps, { flags }) => (flags['gateway-api'] ? gatewayApiInstaller(deps) : undefined),
  },
];
