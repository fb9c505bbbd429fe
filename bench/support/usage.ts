import { residentBytes } from '@kubelab/component-base/processes';

/** Resident memory of a process in MB, including shared pages and mapped files. */
export async function rssMegabytes(pid: number): Promise<number> {
  const bytes = await residentBytes(pid);
  if (bytes === undefined) throw new Error(`process ${pid} has exited`);
  return bytes / 1024 / 1024;
}
