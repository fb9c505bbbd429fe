import type { ClientRequest, IncomingMessage } from 'node:http';

interface Limits {
  readonly signal: AbortSignal;
  readonly bytesMax: number;
  /** The error message for a response that exceeds the limit. */
  readonly tooLarge: string;
}

/** Sends a request to a webhook with `send`, and reads the whole response. */
export function readAnswer(send: () => ClientRequest, limits: Limits): Promise<[IncomingMessage, string]> {
  return new Promise((resolve, reject) => {
    const request = send();
    request.once('error', (error: NodeJS.ErrnoException) => {
      // Retry if the server closed a keep-alive connection just as it was being reused.
      const wasClosed = request.reusedSocket && error.code === 'ECONNRESET' && !limits.signal.aborted;
      if (wasClosed) resolve(readAnswer(send, limits));
      else reject(error);
    });
    request.once('response', (response) => {
      const chunks: Buffer[] = [];
      let length = 0;
      response.on('data', (chunk: Buffer) => {
        length += chunk.length;
        if (length > limits.bytesMax) request.destroy(new Error(limits.tooLarge));
        else chunks.push(chunk);
      });
      response.once('error', reject);
      response.once('end', () => resolve([response, Buffer.concat(chunks).toString()]));
    });
  });
}
