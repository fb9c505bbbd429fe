import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { labPkiPlan } from '@kubelab/lab/folder';
import type { LabPlan } from '@kubelab/lab/plan';
import { ensureLabPki } from '@kubelab/pki';

/** Replaces the leaf certificates in a lab's folder with ones that were issued this many days ago. */
export async function ageCertificates(folder: string, plan: LabPlan, days: number): Promise<void> {
  for (const file of await readdir(folder, { recursive: true }))
    if (/(?<!ca)\.crt$/.test(file)) await rm(join(folder, file));
  await ensureLabPki(folder, labPkiPlan(plan), Date.now() - days * 86_400_000);
}
