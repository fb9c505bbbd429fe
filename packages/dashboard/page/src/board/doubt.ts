import { outage } from '@kubelab/inspect/obstacle';
import type { Summary } from '../../../src/core/summary.ts';
import type { Lab } from '../api/lab.ts';
import type { Objects } from '../api/use-objects.ts';

const LAST_KNOWN = 'The board shows the last known state.';

/**
 * Returns what to say instead of the cluster's summary, if the board does not show the cluster's current
 * state.
 */
export function doubtOf(
  lab: Lab | undefined,
  nodes: Objects<unknown>,
  pods: Objects<unknown>,
): Summary | undefined {
  const detail = nodes.isLoaded ? LAST_KNOWN : ' ';
  if (lab?.error?.code === 0) return { headline: 'The lab is not responding.', detail };

  const down = lab?.error === undefined ? outage(lab?.members ?? []) : undefined;
  if (down !== undefined) return { headline: down.headline, detail: `${down.text} ${detail}` };

  if (nodes.error?.code === 401) return { headline: 'The token was rejected.', detail };
  if (nodes.error?.code === 403) return { headline: 'This token is not allowed to list nodes.', detail };
  if (nodes.error !== undefined || (pods.error !== undefined && pods.isLoaded))
    return { headline: 'The cluster cannot be read.', detail };
  if (!nodes.isLoaded) return { headline: 'Loading the lab …', detail };
  return undefined;
}
