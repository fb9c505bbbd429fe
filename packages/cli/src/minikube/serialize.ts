/** minikube's output for programs: JSON, YAML, and progress as CloudEvents. */
import { randomUUID } from 'node:crypto';
import { type Reporter, SILENT } from '../reporter.ts';
import { asCalled } from '../terminal.ts';

export async function serialize(value: unknown, format: 'json' | 'yaml'): Promise<string> {
  return format === 'json' ? `${JSON.stringify(value)}\n` : (await import('yaml')).stringify(value);
}

export function printEvent(type: 'step' | 'info' | 'warning' | 'error', data: Record<string, string>): void {
  const event = {
    specversion: '1.0',
    id: randomUUID(),
    source: 'https://minikube.sigs.k8s.io/',
    type: `io.k8s.sigs.minikube.${type}`,
    datacontenttype: 'application/json',
    data,
  };
  process.stdout.write(`${JSON.stringify(event)}\n`);
}

/** Reports progress for `--output json`. */
export const EVENT_REPORTER: Reporter = {
  ...SILENT,
  info: (line) => printEvent('info', { message: asCalled(line) }),
  warn: (line) => printEvent('warning', { message: asCalled(line) }),
  async runSteps(steps, plan) {
    const print = (name: string, at: number) =>
      printEvent('step', { currentstep: `${at}`, totalsteps: `${steps.length}`, name, message: name });
    for (const [at, step] of steps.entries()) {
      if (step.isSkipped !== true) print(step.title, at);
      await SILENT.runSteps([step], plan);
    }
    print('Done', steps.length);
  },
};
