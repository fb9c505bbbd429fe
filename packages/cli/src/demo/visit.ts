import { text } from 'node:stream/consumers';
import { http } from '@kubelab/component-base/http';
import { DEMO_HOST } from '@kubelab/ui-common/demo';

const ANSWER_MS = 5000;

/**
 * Requests the demo through its Ingress, as a browser would. Returns an error message, or undefined if the
 * visit was counted.
 */
export function failedVisit(webPort: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    // Connect to 127.0.0.1 and set the Host header, because not every system resolver resolves *.localhost as
    // browsers do.
    const place = { host: '127.0.0.1', port: webPort, path: '/visit', headers: { host: DEMO_HOST } };
    const fail = ({ message }: Error) => resolve(`cannot connect to 127.0.0.1:${webPort}: ${message}`);
    http
      .get({ ...place, agent: false, signal: AbortSignal.timeout(ANSWER_MS) }, (response) => {
        text(response).then((body) => {
          if (response.statusCode !== 200) resolve(`the Ingress returned ${response.statusCode}`);
          else resolve(/"count":\d/.test(body) ? undefined : 'the frontend cannot reach the counter');
        }, fail);
      })
      .on('error', fail);
  });
}
