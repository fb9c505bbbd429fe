/** Storage version migration. Its kind is in `api/src/kinds/storagemigration/`. */
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { Registration } from '../../registration.ts';
import { storageVersionMigrator } from './controller.ts';

export const storageMigration: readonly Registration[] = [
  {
    name: 'storage-version-migrator-controller',
    make: (deps, { flags }) =>
      new FeatureGates(flags['feature-gates']).enabled('StorageVersionMigrator')
        ? storageVersionMigrator(deps)
        : undefined,
  },
];
