import { runComponent } from '@kubelab/component-base';
import { kubeletUntil } from './member.ts';

export async function main(argv: readonly string[]): Promise<void> {
  // Signal handlers are process-wide, so they are installed here. SIGPWR shuts the node down; SIGURG is for
  // `lab-stop.ts`.
  const on = (signal: NodeJS.Signals) => (listener: () => void) => process.on(signal, listener);
  // Each listener applies to the kubelet of this process.
  const kubelet = kubeletUntil(on('SIGPWR'), on('SIGURG'));
  await runComponent(kubelet, argv);
}

if (import.meta.main) await main(process.argv.slice(2));
