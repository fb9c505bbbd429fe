/** Chooses which ports of Services a lab publishes on localhost. Pure. */
import { describeDriver, type LabRequest, type Publishing } from '@kubelab/lab/plan';

/** Returns undefined to keep what the lab has. For a new lab, that is nothing. */
export function choosePublishing(
  { driver, kindCluster, publishServices }: Pick<LabRequest, 'driver' | 'kindCluster' | 'publishServices'>,
  { isNew, isForTests = false }: { readonly isNew: boolean; readonly isForTests?: boolean | undefined },
): Publishing | undefined {
  if (!describeDriver(driver).hasPodNetwork) return undefined;
  return publishServices ?? (isNew && kindCluster === undefined && !isForTests ? 'node-ports' : undefined);
}
