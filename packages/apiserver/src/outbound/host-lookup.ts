import dns from 'node:dns';
import type { LookupFunction } from 'node:net';
import { hostAddress, isHostName, isInImage, listedHostAddress } from '@kubelab/component-base/host-address';

/** The address is the same for the whole process. It is cached because the lookup is slow offline. */
let known: Promise<string | undefined> | undefined;

/** Also resolves names such as `host.minikube.internal`, so that a webhook can run on the user's machine. */
export const lookupWithHost: LookupFunction = (hostname, options, callback) => {
  if (!isHostName(hostname)) return dns.lookup(hostname, options, callback);

  // Outside kubelab's image, the API server runs on the host or on a node whose /etc/hosts has the names.
  known ??= isInImage() ? hostAddress() : listedHostAddress().then((address) => address ?? '127.0.0.1');
  known.then(
    (address) => dns.lookup(address ?? hostname, options, callback),
    (error: NodeJS.ErrnoException) => callback(error, []),
  );
};
