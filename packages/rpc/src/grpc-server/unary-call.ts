import { RpcError, StatusCode } from '../status.ts';
import { Call, decode } from './call.ts';
import type { Method } from './methods.ts';

type UnaryMethod = Extract<Method, { kind: 'unary' }>;

/**
 * A unary call. The handler starts as soon as the request arrives, even if the client has not half-closed the
 * stream yet.
 */
export class UnaryCall extends Call<UnaryMethod> {
  #isStarted = false;

  override message(bytes: Uint8Array): void {
    // Like grpc-go, ignores messages after the first.
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.connection.whenRead(() => void this.#run(bytes));
  }

  protected override halfClosed(): void {
    if (!this.#isStarted) throw new RpcError(StatusCode.UNKNOWN, 'EOF');
  }

  async #run(bytes: Uint8Array): Promise<void> {
    if (this.isOver) return;
    try {
      const request = decode(this.method, bytes, 'error unmarshalling request:');
      const response = await this.method.handler(request, this);
      if (!this.isOver) this.answer.reply(this.method.frame(response));
    } catch (error) {
      this.fail(error);
    }
  }
}
