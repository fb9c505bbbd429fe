import type { Addresses, AddressesDeps } from './addresses.ts';
import type { Certificates } from './certificates.ts';
import type { Place } from './core/services.ts';

/** The dependencies that the Ingress and Gateway watchers share. */
export interface IngressDeps extends AddressesDeps {
  readonly addresses: Addresses;
  readonly certificates: Certificates;
  readonly place: Place;
}
