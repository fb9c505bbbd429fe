await import('./docker.e2e.test.ts');
