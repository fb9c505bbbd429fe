/**
 * In Compose's services `kubelab` and `shell`, returns where the folder of `docker-compose.yml` is mounted.
 */
export function mountedProject(): string | undefined {
  return process.env['KUBELAB_COMPOSE_FOLDER'];
}
