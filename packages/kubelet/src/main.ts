import { writeFileSync } from 'node:fs';
import { attempt, runComponent } from '@kubelab/component-base';
import { kubeletUntil } from './member.ts';

export { KUBERNETES_VERSION as KUBELET_VERSION } from '@kubelab/component-base';

export async function main(argv: readonly string[]): Promise<void> {
  // Node.js names its process "MainThread". When started as `kubelet`, rename the process so that `systemctl status` and `pgrep` show
  // "kubelet".
  if (process.argv0.endsWith('/kubelet')) attempt(() => writeFileSync('/proc/self/comm', 'kubelet'));
  // Signal handlers are process-wide, so they are installed here. A lab sends SIGPWR when it shuts the node down.
  const kubelet = kubeletUntil((shutDown) => process.on('SIGPWR', shutDown));
  await runComponent(kubelet, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
