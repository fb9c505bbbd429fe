import type { DriverLab } from './drivers/driver.ts';
import { NodeConfig } from './drivers/static-pods.ts';
import { takeBriefLock } from './folder/locks.ts';
import { MIGRATIONS } from './migrations/index.ts';

/** Completes the migrations that `readMigrated` began. No member of another version may be running. */
export async function migrateFiles(lab: DriverLab): Promise<void> {
  const { folder, plan } = lab;
  const pending = MIGRATIONS.slice((await folder.read())?.migrations ?? MIGRATIONS.length);
  if (pending.length === 0) return;

  await using _lock = await takeBriefLock(folder.path, 'migrating');
  for (const { onFiles } of pending)
    await onFiles?.(plan, folder, (member) => new NodeConfig(lab, member, undefined));
  await folder.update((latest) => ({ ...latest, migrations: MIGRATIONS.length }));
}
