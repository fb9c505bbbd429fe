await import('./kubelet.e2e.test.ts');
