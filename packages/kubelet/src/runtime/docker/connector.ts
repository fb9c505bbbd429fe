/**
 * Runs inside a pod's network namespace as long as the kubelet needs connections there. It opens sockets and
 * passes them to the kubelet without reading from them.
 */
import { connectToLocalhost } from './localhost.ts';

process.on('disconnect', () => process.exit(0));
process.on('message', ({ id, port }: { readonly id: number; readonly port: number }) => {
  connectToLocalhost(port).then(
    (socket) => process.send?.({ id }, socket),
    (error: Error) => process.send?.({ id, error: error.message }),
  );
});
