import { recordingTemplate } from '@kubelab/dashboard/recording-template';
import { packRecording } from '@kubelab/inspect/recording-file';
import type { OpenLab } from '@kubelab/lab';
import { requireCapability } from '@kubelab/lab/plan';
import { gatherRecording } from '../record/gather.ts';
import { parseSize, requireOutputFile } from '../record/output-file.ts';
import { writeUserFile } from '../write-user-file.ts';

export const RECORDING_SIZE = '10M';

/** Writes the history of a lab to one HTML file. */
export async function recordLab(
  lab: OpenLab,
  file: string,
  { bytesMax = parseSize(RECORDING_SIZE), hasLogs = true } = {},
) {
  // Throws if the lab is only a node that has joined another lab, because such a node has nothing to record.
  requireCapability(lab.plan, 'hasControlPlane');
  await requireOutputFile(file);
  const whole = await gatherRecording(lab, hasLogs);
  const { html, recording } = packRecording(await recordingTemplate(), whole, bytesMax);
  await writeUserFile(file, html);
  return { recording, bytes: Buffer.byteLength(html) };
}
