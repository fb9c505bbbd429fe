import { errorMessage } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { ensurePki } from '@kubelab/lab/folder';
import { refreshKubeconfig } from '../kubeconfig/merge-kubeconfig.ts';

/** Brings the lab's certificates up to date, and their copy in the user's kubeconfig. Returns true if any were renewed. */
export async function renewCertificates(lab: OpenLab, membersNowMs?: number): Promise<boolean> {
  const isRenewed = await ensurePki(lab, membersNowMs);
  if (isRenewed) process.stderr.write("Renewed the lab's certificates, which had less than 90 days left.\n");
  await refreshKubeconfig(lab).catch((error: unknown) => {
    process.stderr.write(
      `Could not update the lab's credentials in your kubeconfig: ${errorMessage(error)}\n`,
    );
  });
  return isRenewed;
}
