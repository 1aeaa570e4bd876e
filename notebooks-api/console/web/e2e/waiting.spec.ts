import { type Page, expect, test } from '@playwright/test'

import { type Role, create, expectAccessible, expectFits, headersOf, signIn } from './support'

// The cluster has five nodes with 4 GPUs each, and one of the nodes is cordoned. The queues vision and speech share the
// quota of their parent, which is 12 GPUs. Only the other tenant may use the queue foreign. The cordoned node has the
// flavor a100, and the other nodes have the flavor h100.

interface Options {
  pods?: number
  gpus?: number
  queue?: string
  runtime?: string
  flavors?: string
  role?: Role
}

const resourcesWith = (gpus: number) => ({ requests: { cpu: '1' }, limits: gpus > 0 ? { 'nvidia.com/gpu': String(gpus) } : {} })

async function submit(page: Page, name: string, { pods = 1, gpus = 4, queue, runtime, flavors, role }: Options = {}): Promise<string> {
  const template = {
    metadata: { labels: queue ? { 'muster.sh/queue': queue } : {}, annotations: { 'muster.sh/runtime': runtime, 'muster.sh/flavors': flavors } },
    spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'none', resources: resourcesWith(gpus) }] },
  }
  return create(page, '/v1/jobs', { apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec: { parallelism: pods, completions: pods, template } }, role)
}

async function read<T>(page: Page, path: string, role?: Role): Promise<T> {
  return (await (await page.request.get(path, { headers: headersOf(role) })).json()) as T
}

async function expectRunning(page: Page, id: string, role?: Role) {
  await expect.poll(async () => (await read<{ state: string }>(page, `/v1/jobs/${id}`, role)).state).toBe('Running')
}

async function run(page: Page, name: string, options: Options = {}) {
  await expectRunning(page, await submit(page, name, options), options.role)
}

const rowsUnder = (page: Page, name: string) => page.locator('section', { has: page.getByRole('heading', { name }) }).locator('tbody tr')

// useQuota leaves 4 of the 12 GPUs of the quota.
async function useQuota(page: Page) {
  await run(page, 'sweep', { queue: 'vision', runtime: '1h' })
  await run(page, 'confidential', { queue: 'speech', runtime: '3h', role: 'other' })
}

// resubmit applies a proposal, and waits until the new job runs.
async function resubmit(page: Page, id: string, proposal: RegExp) {
  await page.getByRole('row', { name: proposal }).getByRole('button', { name: 'Resubmit' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Resubmit' }).click()
  await expect(page).toHaveURL(new RegExp(`/jobs/(?!${id})`))
  await expectRunning(page, new URL(page.url()).pathname.split('/').at(-1) ?? '')
}

test.afterEach(async ({ page }) => {
  for (const role of ['user', 'other'] as const) {
    const { items } = await read<{ items: { id: string }[] }>(page, '/v1/jobs', role)
    for (const { id } of items) await page.request.delete(`/v1/jobs/${id}`, { headers: headersOf(role) })
  }
  await expect.poll(async () => (await read<{ items: { used?: object }[] }>(page, '/v1/queues')).items.filter(({ used }) => used)).toEqual([])
})

// This test comes first, because the scheduler learns runtimes from the jobs that the other tests delete.
test('a job gets a start time although one running job declares no runtime', async ({ page }) => {
  await run(page, 'open-ended')
  await run(page, 'short', { runtime: '2h' })
  await run(page, 'confidential', { runtime: '3h', role: 'other' })
  const id = await submit(page, 'pretrain', { pods: 3, runtime: '1h' })
  await signIn(page, `/console/jobs/${id}`)
  await expect(page.locator('.when')).toContainText(/\d\d:\d\dlikely start, in (3 h 0\d|2 h 5\d).*80.% chance from/)
  await expect(page.getByRole('heading', { name: '1 of 3 pods has capacity now' })).toBeVisible()
  await expect(page.getByRole('list', { name: 'Pods' }).getByRole('listitem')).toHaveText([
    /^pod \w+ sim-\d+has capacity$/, /^pod \w+ sim-\d+until short ends, .*\d\d:\d\d$/, /^pod \w+ sim-\d+until another tenant’s job ends, .*\d\d:\d\d$/,
  ])
  await expectAccessible(page)
  await expectFits(page)

  await page.goto('/console/jobs')
  await expect(page.getByRole('row', { name: /pretrain/ }).getByTitle(/^likely start, in (3 h 0\d|2 h 5\d)/)).toHaveText(/^likely .*\d\d:\d\d$/)
  await expectFits(page)

  await page.goto('/console/what-if?workers=2&gpus=4&cpus=1&memory=1&queue=foreign')
  await expect(page.locator('.when')).toContainText(/\d\d:\d\dlikely start, in (4 h 0\d|3 h 5\d).*80.% chance from/)
  await expect(page.getByLabel('Queue').getByRole('option')).toHaveText(['queue default', 'queue speech', 'queue vision'])
  await expectAccessible(page)
})

test('a user sees who uses the quota, and asks for the quota that is left', async ({ page }) => {
  await useQuota(page)
  const id = await submit(page, 'distill', { pods: 4, gpus: 2, queue: 'vision' })
  await signIn(page, `/console/jobs/${id}`)
  await expect(page.getByRole('img', { name: 'Queue team uses 8 of 12 GPUs. distill requests 8: 4 more than the quota leaves.' })).toBeVisible()
  await expect(page.locator('.quota-holders li')).toHaveText([/^sweep4ends about/, /^another tenant4ends about/, /^left4this job requests 8/])
  await expect(page.getByRole('main')).not.toContainText('confidential')
  await expect(page.locator('.when')).toContainText(/likely start, in (1 h 0\d|5\d min|60 min).*80.% chance from/)
  await expect(rowsUnder(page, 'Ways to start sooner')).toHaveText([/^now4 pods had 1 GPU each/, /^nowthere were 2 pods instead of 4/, /^likely .*you changed nothing/])
  await expectAccessible(page)
  await expectFits(page)

  await page.getByRole('button', { name: 'Change queue' }).click()
  await expect(page.getByRole('dialog').getByRole('option')).toHaveText(['default', 'speech'])
  await page.getByRole('dialog').getByRole('button', { name: 'Go back' }).click()
  await resubmit(page, id, /4 pods had 1 GPU each/)
})

test('a proposal for a training job changes only its workers', async ({ page }) => {
  await useQuota(page)
  const replicas = (count: number, gpus: number) => ({ replicas: count, template: { spec: { containers: [{ name: 'tensorflow', image: 'none', resources: resourcesWith(gpus) }] } } })
  const id = await create(page, '/v1/jobs', {
    apiVersion: 'kubeflow.org/v1', kind: 'TFJob', metadata: { name: 'train' },
    spec: { runPolicy: { schedulingPolicy: { queue: 'vision', minAvailable: 5 } }, tfReplicaSpecs: { Chief: replicas(1, 0), Worker: replicas(4, 2) } },
  })
  await signIn(page, `/console/jobs/${id}`)
  await resubmit(page, id, /there were 2 workers instead of 4/)
  await expect(page.getByText('3 pods', { exact: true }).first()).toBeVisible()
})

test('a user sees starts, nodes and usage by flavor', async ({ page }) => {
  await run(page, 'full', { pods: 4, runtime: '2h' })
  await signIn(page, `/console/jobs/${await submit(page, 'tune', { flavors: 'h100,t4' })}`)
  await expect(rowsUnder(page, 'Flavors')).toHaveText([/^h100.*\d\d:\d\d/, /^t4never/])
  await expectAccessible(page)
  await expectFits(page)

  await page.goto('/console/what-if?workers=1&cpus=1&memory=1')
  await expect(page.locator('.when')).toContainText(/^now/)
  await page.getByLabel('Flavors').pressSequentially('t4, l4')
  await expect(page.locator('.when')).toContainText(/^never/)
  await expect(page.getByText('--flavors t4,l4')).toBeVisible()

  await page.goto('/console/nodes?node=sim-00004')
  await expect(page.getByRole('listitem').filter({ hasText: 'flavor' })).toHaveText('flavora100')

  await page.goto('/console/?resource=nvidia.com/gpu@h100')
  await expect(page.getByRole('heading', { level: 1 })).toContainText('100% of the GPUs in h100 are in use.')
  await page.goto('/console/queues?resource=nvidia.com/gpu@h100')
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Queues are using 16 GPUs in h100, and none has borrowed any.')
  await expect(page.getByRole('row', { name: /^foreign/ }).getByRole('cell').nth(-2)).toHaveText('0') // A quota of 0 forbids the flavor.

  await page.goto('/console/usage?by=flavor&flavor=a100')
  await expect(page.getByText('No usage in this month')).toBeVisible()
  await page.getByLabel('Flavor').selectOption('h100')
  await expect(rowsUnder(page, 'Usage breakdown')).toHaveText([/^h100/])
  const csv = await page.request.get((await page.getByRole('link', { name: 'CSV' }).getAttribute('href')) ?? '', { headers: headersOf() })
  expect(await csv.text()).toMatch(/flavor,since,.*\r\n.*h100/)
  await expectFits(page)
})

test('a viewer sees the explanation, but no actions', async ({ page }) => {
  await useQuota(page)
  const id = await submit(page, 'watched', { pods: 2, queue: 'vision' })
  await signIn(page, `/console/jobs/${id}`, 'viewer')
  await expect(page.getByText('there was 1 pod instead of 2')).toBeVisible()
  await expect(page.getByRole('button', { name: /Resubmit|Change queue/ })).toHaveCount(0)
  await page.goto('/console/what-if')
  await expect(page.getByText('You cannot submit jobs in any namespace')).toBeVisible()
  await expectAccessible(page)
})

test('the overview and the nodes include services, and only capacity and demand that count', async ({ page }) => {
  await run(page, 'confidential', { pods: 3, role: 'other' })
  await submit(page, 'waits', { pods: 2, role: 'other' })
  await submit(page, 'impossible', { pods: 20, role: 'other' })
  await create(page, '/v1/services', { name: 'shop', image: 'none', cpu: '2' })
  await create(page, '/v1/vms', { name: 'huge', cpu: '200' })
  await signIn(page, '/console/')
  await expect(page.getByText('4 GPUs are free, and the waiting workloads of all tenants request 8. Another 4 are on nodes that are cordoned')).toBeVisible()
  await expect(page.getByRole('region', { name: 'Action needed' }).getByRole('link', { name: 'huge' })).toHaveAttribute('href', '/console/vms/a.huge')
  await expect(page.getByRole('region', { name: 'Your workloads' }).getByRole('listitem').filter({ hasText: 'Services' })).toHaveText('1Services1 running')
  await expectAccessible(page)
  await expectFits(page)

  await page.goto('/console/nodes')
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('4 of 20 GPUs are free, and 1 node has all GPUs free.')
  await page.getByRole('button', { name: 'shop' }).first().click()
  await expect(page.getByRole('link', { name: 'View shop' }).first()).toHaveAttribute('href', '/console/services/a.shop')
  await expectAccessible(page)
  for (const path of ['/v1/services/a.shop', '/v1/vms/a.huge']) await page.request.delete(path, { headers: headersOf() })
})

test('the sign-in page gives advice for people', async ({ page }) => {
  await page.goto('/console/')
  await page.getByLabel(/token/i).fill('wrong')
  await page.getByRole('button', { name: 'Sign in' }).click()
  await expect(page.getByRole('alert')).toContainText('Sign in again with a current token')
})
