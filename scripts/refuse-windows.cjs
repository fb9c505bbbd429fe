// Print a clear error on Windows. There, npm runs scripts with cmd.exe, which would only complain about the
// "." in "./kubelab".
if (process.platform === 'win32') {
  process.stderr.write(
    'kubelab needs a POSIX shell: run this command in WSL2 ("wsl --install"), or use "docker compose up" here (docs/machines.md).\n',
  );
  process.exit(1);
}
