import { type Page, type WebSocketRoute, expect, test } from '@playwright/test'

import { expectFits } from './support'

// These tests use a fake API, to show states of services and VMs that are hard to reach on a real cluster.

const common = { namespace: 'ann', uid: '1', state: 'Running', effectiveQueue: 'default' }
const pods = [{ name: 'box-vm', phase: 'Running', ready: true, containers: ['machine'] }]
const box = { ...common, id: 'ann.box', name: 'box', phase: 'Running', size: { cpu: '1', memory: '1Gi' }, currentSize: { cpu: '1', memory: '1Gi' } }
const shop = { ...common, id: 'ann.shop', name: 'shop', image: 'shop:1', version: 1, ready: '1/1', revision: 'a', settings: { replicas: 1 } }
const created = '2025-01-01T00:00:00Z'
const versions = [
  { number: 2, image: 'shop:1', created, serving: false, outcome: 'Failed', changed: ['command', 'env'] },
  { number: 1, image: 'shop:1', created, serving: true, outcome: 'Served' },
]

// fakeAPI serves responses by path. The key of a list ends with its namespace.
async function fakeAPI(page: Page, responses: Record<string, object>) {
  const kinds = ['Microservice', 'LightVM']
  const all: Record<string, object> = {
    '/v1/me': { name: 'ann', namespace: 'ann' },
    '/v1/namespaces': { items: ['ann', 'bob', 'closed'] },
    '/v1/permissions': { create: kinds, change: kinds, delete: kinds, exec: true, queues: [] },
    '/v1/services/ann.shop/versions': { items: versions },
    ...responses,
  }
  await page.route('**/v1/**', (route) => {
    const { pathname, searchParams } = new URL(route.request().url())
    const json = all[`${pathname} ${searchParams.get('namespace') ?? ''}`] ?? all[pathname]
    return route.fulfill(json ? { json } : { status: 403, json: { title: 'forbidden' } })
  })
}

const headline = (page: Page) => page.getByRole('heading', { level: 1 })

test('a VM shows its real size until a resize is applied', async ({ page }) => {
  const vm = { ...box, size: { cpu: '4', memory: '1Gi' }, pendingSize: { cpu: '4' }, message: 'waiting for quota in queue default' }
  await fakeAPI(page, { '/v1/vms ann': { items: [vm] }, '/v1/vms/ann.box': vm })
  await page.goto('/console/vms')
  await expect(page.getByRole('cell', { name: '1 CPU, 1Gi of memory', exact: true })).toBeVisible()
  await expect(page.getByRole('row', { name: 'box' })).toContainText('requested 4 CPUs, not applied yet: waiting for quota')
  await page.getByRole('link', { name: 'box' }).click()
  await expect(page.getByRole('definition').filter({ hasText: 'CPU' })).toHaveText(['1 CPU, 1Gi of memory', `4 CPUs, not applied yet: ${vm.message}`])
  await expect(page.getByText('muster vm console --context "$(kubectl config current-context)" -n ann box')).toBeVisible()
  await expectFits(page)
})

test('nothing serves in a service that is scaled to zero after a failed canary', async ({ page }) => {
  const canary = { version: 2, from: 1, steps: [5, 100], step: 1, weight: 0, splits: true, failed: 'the container keeps restarting' }
  const service = { ...shop, state: 'Suspended', ready: '0/0', canary, settings: { replicas: 0 } }
  await fakeAPI(page, { '/v1/services ann': { items: [service] }, '/v1/services/ann.shop': service })
  await page.goto('/console/services')
  await expect(page.getByRole('row', { name: 'shop' })).toContainText('scaled to zero')
  await page.getByRole('link', { name: 'shop' }).click()
  await expect(headline(page)).toContainText('The service is scaled to zero.')
  await expect(page.getByRole('main')).not.toContainText('serving')
  await expect(page.getByRole('figure', { name: 'Traffic split' })).toHaveCount(0)
  await expect(page.getByRole('row', { name: 'Version 2' })).toContainText('command, variables')
  await expect(page.getByText('muster service status -n ann shop')).toBeVisible()
  await expectFits(page)
})

test('the login command matches the server', async ({ page, baseURL }) => {
  await fakeAPI(page, { '/v1/vms/ann.box': box })
  for (const [json, flag] of [[{}, ' --token-stdin'], [{ authorization_servers: ['issuer'] }, '']] as const) {
    await page.route('**/.well-known/oauth-protected-resource', (route) => route.fulfill({ json }))
    await page.goto('/console/vms/ann.box')
    await expect(page.getByText(/^muster login/)).toHaveText(`muster login ${new URL(baseURL ?? '').origin}${flag}`)
  }
})

test('a VM shows its disk even if the size is unknown', async ({ page }) => {
  await fakeAPI(page, { '/v1/vms/ann.box': { ...box, claimName: 'box-disk', pendingSize: { disk: '1Gi' } } })
  await page.goto('/console/vms/ann.box')
  await expect(page.getByRole('definition').filter({ hasText: 'size unknown' })).toBeVisible()
})

test('a version whose rollout is not recorded yet offers no rollback', async ({ page }) => {
  const items = [{ number: 2, image: 'shop:2', created, serving: false }, { number: 1, image: 'shop:1', created, serving: false }]
  await fakeAPI(page, { '/v1/services/ann.shop': shop, '/v1/services/ann.shop/versions': { items } })
  await page.goto('/console/services/ann.shop')
  await expect(page.getByRole('row', { name: 'Version 1' }).getByRole('button')).toHaveText(/Roll back/)
  await expect(page.getByRole('row', { name: 'Version 2' })).toContainText('pending')
  await expect(page.getByRole('row', { name: 'Version 2' }).getByRole('button')).toHaveCount(0)
})

test('a form explains a size, and shows an error about a field that it lacks', async ({ page }) => {
  await fakeAPI(page, { '/v1/services/ann.shop': shop })
  await page.goto('/console/services/ann.shop')
  await page.getByRole('button', { name: 'Edit' }).click()
  await page.getByLabel('Memory per pod').fill('512m')
  await expect(page.getByLabel('Memory per pod')).toHaveAccessibleDescription('“512m” is taken as 512Mi.')
  const json = { title: 'the steps are invalid', errors: [{ location: 'body.steps', message: 'invalid' }] }
  await page.route(/\/v1\/services\/ann\.shop(\?|$)/, (route) => (route.request().method() === 'PATCH' ? route.fulfill({ status: 422, json }) : route.fallback()))
  await page.getByRole('button', { name: 'Save' }).click()
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('The steps are invalid.')
})

test('a job that has succeeded shows no progress', async ({ page }) => {
  const job = { ...common, id: 'sweep', name: 'sweep', kind: 'Job', state: 'Succeeded', progress: '2/2 pods done', created }
  await fakeAPI(page, { '/v1/jobs': { items: [job] } })
  await page.goto('/console/jobs')
  await expect(page.getByRole('row', { name: 'sweep' })).toContainText('Succeeded')
  await expect(page.getByRole('row', { name: 'sweep' })).not.toContainText('2/2')
})

test('a limit is refused as the name of a check', async ({ page }) => {
  await fakeAPI(page, { '/v1/services/ann.shop': shop })
  await page.goto('/console/services/ann.shop')
  await page.getByRole('button', { name: 'Edit' }).click()
  await page.getByLabel('Roll out new versions as a canary').check()
  const check = page.getByLabel('Check', { exact: true })
  for (const limit of ['5', '0.05', '5%', '300ms']) {
    await check.fill(limit)
    await page.getByRole('button', { name: 'Save' }).click()
    await expect(check).toHaveAccessibleDescription(/instead of a limit/)
  }
})

test('the lists show all namespaces that the user may read', async ({ page }) => {
  for (const [collection, server] of [['services', shop], ['vms', box]] as const) {
    const other = { ...server, id: 'bob.other', namespace: 'bob', name: 'other' }
    await fakeAPI(page, { [`/v1/${collection} ann`]: { items: [server] }, [`/v1/${collection} bob`]: { items: [other] } })
    await page.goto(`/console/${collection}`)
    await expect(headline(page)).toHaveText(/^1 /)
    await page.getByLabel('Namespace').selectOption('All namespaces')
    await expect(headline(page)).toHaveText(/^2 /)
    await expect(page.getByRole('row', { name: 'other' })).toContainText('bob')
    await expect(page.getByText(/^muster \w+ list -A$/)).toBeVisible()
    await expectFits(page)
  }
})

test('text that is typed while the terminal connects reaches the shell', async ({ page }) => {
  await fakeAPI(page, { '/v1/vms/ann.box': box, '/v1/vms/ann.box/details': { pods } })
  let admit = () => {}
  const admitted = new Promise<void>((resolve) => (admit = resolve))
  await page.route(/\/v1\/.*\/terminal/, (route) => admitted.then(() => route.fulfill({ status: 204 })))
  let socket: WebSocketRoute | undefined
  let received = ''
  await page.routeWebSocket(/\/v1\/.*\/terminal/, (opened) => {
    socket = opened
    opened.onMessage((message) => (received += typeof message === 'string' ? '' : message.toString()))
  })
  await page.goto('/console/vms/ann.box?tab=terminal')
  await page.getByRole('button', { name: 'Connect' }).click()
  await page.keyboard.type('echo one')
  admit()
  await expect.poll(() => Boolean(socket)).toBe(true)
  await page.keyboard.type(' two')
  socket?.send(JSON.stringify({ code: 'Connected' }))
  await expect(page.getByText('Connected.')).toBeVisible()
  await page.keyboard.type(' three\n')
  await expect.poll(() => received).toBe('echo one two three\r')
})
