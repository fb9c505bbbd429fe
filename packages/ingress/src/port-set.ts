import { errorMessage, type Logger } from '@kubelab/component-base';

export interface OpenPort {
  listen(port: number, address: string): Promise<void>;
  close(): Promise<void>;
}

export interface WantedPort {
  readonly port: number;
  readonly address: string;
  /** Identifies what the port serves. If it changes, the port is reopened. */
  readonly purpose: string;
  create(): OpenPort;
}

/** Ports that are only open while an object needs them. */
export class PortSet {
  readonly #log: Logger;
  readonly #open = new Map<string, OpenPort>();

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Opens these ports, and closes all others. A port that fails to open is tried again in the next call. */
  follow(ports: readonly WantedPort[]): void {
    const wanted = new Map(ports.map((each) => [`${each.address} ${each.port} ${each.purpose}`, each]));
    for (const [key, open] of this.#open) {
      if (wanted.has(key)) continue;
      this.#open.delete(key);
      void open.close();
    }
    for (const [key, each] of wanted) {
      if (this.#open.has(key)) continue;
      const open = each.create();
      this.#open.set(key, open);
      open.listen(each.port, each.address).catch((error: unknown) => {
        this.#log.warn('failed to listen', { port: each.port, err: errorMessage(error) });
        if (this.#open.get(key) !== open) return;
        this.#open.delete(key);
        void open.close();
      });
    }
  }

  async close(): Promise<void> {
    const open = [...this.#open.values()];
    this.#open.clear();
    await Promise.all(open.map((each) => each.close()));
  }
}
