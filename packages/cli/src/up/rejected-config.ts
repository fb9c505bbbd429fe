import { harmless, UsageError } from '@kubelab/component-base';
import { readText } from '@kubelab/component-base/text';
import { LabFolder } from '@kubelab/lab';
import { FILE_BYTES_MAX } from './config-file.ts';

/**
 * If the lab already exists, adds a hint to a configuration error on how to start the lab without the
 * configuration file. An earlier version of kubelab may have accepted this file and created the lab.
 * `labName` maps the name in the file to the lab's name.
 */
export async function withStartHint(
  error: unknown,
  path: string,
  labName: (inFile: string | undefined) => string,
): Promise<unknown> {
  if (!(error instanceof UsageError)) return error;
  const name = await existingLab(path, labName).catch(
    harmless('the original error is reported without the hint'),
  );
  if (name === undefined) return error;
  const start = `run "kubelab start --name ${name}" to start the existing lab with the settings that it already has`;
  return new UsageError(error.message, error.hint === undefined ? start : `${error.hint}, or ${start}`);
}

async function existingLab(
  path: string,
  labName: (inFile: string | undefined) => string,
): Promise<string | undefined> {
  const { yamlValue } = await import('../yaml-file.ts');
  const { expandK3dVariables } = await import('./core/k3d-config.ts');
  const { text } = expandK3dVariables(await readText(path, FILE_BYTES_MAX), process.env);
  const file = yamlValue(text, path) as { name?: string; metadata?: { name?: string } };
  const folder = new LabFolder(labName(file.metadata?.name ?? file.name));
  return (await folder.isLab()) ? folder.name : undefined;
}
