import type { KubeClient } from '@kubelab/client';

/** A client whose underlying client can be replaced when the certificate was renewed. */
export interface RenewingClient extends KubeClient {
  /** Closes the previous client. Its watches end and are started again with the new one. */
  replace(client: KubeClient): void;
}

export function renewingClient(first: KubeClient): RenewingClient {
  let current = first;
  return {
    get: (...words) => current.get(...words),
    list: (...words) => current.list(...words),
    create: (...words) => current.create(...words),
    update: (...words) => current.update(...words),
    updateStatus: (...words) => current.updateStatus(...words),
    patch: (...words) => current.patch(...words),
    delete: (...words) => current.delete(...words),
    deleteCollection: (...words) => current.deleteCollection(...words),
    createSubresource: (...words) => current.createSubresource(...words),
    watch: (...words) => current.watch(...words),
    raw: (...words) => current.raw(...words),
    close: (...words) => current.close(...words),
    replace(client) {
      const before = current;
      current = client;
      before.close();
    },
  };
}
