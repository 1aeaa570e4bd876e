import { createHash } from 'node:crypto'
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'

import react from '@vitejs/plugin-react'
import { defineConfig } from 'vite'

// The API server to proxy to during development. "muster-local up" prints its URL.
const server = process.env.MUSTER_SERVER ?? 'http://127.0.0.1:8080'

const sources = ['src', 'public', 'index.html', 'package-lock.json', 'vite.config.ts']

// stamp writes a hash of the sources to dist. A Go test uses the hash to detect an outdated build.
function stamp() {
  const files = sources.flatMap((root) =>
    statSync(root).isDirectory() ? readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => `${root}/${name}`).filter((name) => statSync(name).isFile()) : [root],
  )
  const sum = createHash('sha256')
  for (const name of files.sort()) sum.update(readFileSync(name))
  writeFileSync('../dist/sources.txt', `${sum.digest('hex')}\n`)
}

export default defineConfig({
  base: '/console/',
  plugins: [react(), { name: 'stamp', apply: 'build', closeBundle: stamp }],
  build: { outDir: '../dist', emptyOutDir: true, assetsInlineLimit: 0, modulePreload: { polyfill: false } },
  server: { proxy: { '/v1': server, '/login': server, '/logout': server, '/.well-known': server } },
})
