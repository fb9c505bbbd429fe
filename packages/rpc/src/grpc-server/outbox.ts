import { Traffic } from '@kubelab/component-base';

export interface Sender {
  /** Writes all pending data to the connection. */
  flush(): void;
}

/**
 * Batches the responses of one event loop iteration, and sends them after all input has been read. Each
 * connection then needs only one write for many responses, and its client wakes up only once. Under light
 * traffic, the first response is sent immediately.
 */
export class Outbox {
  readonly #traffic = new Traffic();
  #senders: Sender[] = [];

  /**
   * Flushes `sender`, either immediately or at the end of this event loop iteration. Called once per sender
   * per iteration.
   */
  add(sender: Sender): void {
    if (this.#traffic.isFirstOfFew()) {
      sender.flush();
      return;
    }
    if (this.#senders.length === 0) setImmediate(this.#endTurn);
    this.#senders.push(sender);
  }

  readonly #endTurn = (): void => {
    const senders = this.#senders;
    this.#senders = [];
    for (const sender of senders) sender.flush();
  };
}
