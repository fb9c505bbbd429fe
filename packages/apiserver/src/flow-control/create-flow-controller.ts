import type { Context } from '../context.ts';
import type { ApiServerFlags } from '../flags.ts';
import type { Storage } from '../registry/create-storage.ts';
import { markDangling } from './dangling.ts';
import { FlowController } from './flow-controller.ts';

export function createFlowController(context: Context<ApiServerFlags> & Storage): FlowController {
  const { flags, objects, lookup, served, clock, log } = context;
  return new FlowController({
    lookup,
    clock,
    requestsMax: flags['max-requests-inflight'] + flags['max-mutating-requests-inflight'],
    listBytes: ({ group, version, resource }) => {
      const found = served.find(group, version, resource);
      return found?.isStored === true ? objects.of(found).estimatedBytes : 0;
    },
    onChange: () =>
      void markDangling(objects, lookup).catch((error: unknown) =>
        log.debug('the status of flow schemas is not up to date', { err: error }),
      ),
  });
}
