import dns from 'node:dns';
import type { LookupFunction } from 'node:net';
import { hostAddress, isHostName, isInImage, listedHostAddress } from '@kubelab/component-base/host-address';

/** The address is the same for the whole process, and finding it takes a moment offline. */
let known: Promise<string | undefined> | undefined;

/** Also resolves names such as `host.minikube.internal`, so that a webhook can run on the user's machine. */
export const lookupWithHost: LookupFunction = (hostname, options, callback) => {
  if (!isHostName(hostname)) return dns.lookup(hostname, options, callback);

  // An API server outside the image runs on the host, or on a node that lists the names.
  known ??= isInImage() ? hostAddress() : listedHostAddress().then((address) => address ?? '127.0.0.1');
  known.then(
    (address) => dns.lookup(address ?? hostname, options, callback),
    (error: NodeJS.ErrnoException) => callback(error, []),
  );
};
