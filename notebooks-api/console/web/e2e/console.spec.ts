import { type Page, type Route, expect, test } from '@playwright/test'

import { expectAccessible, headersOf, signIn, tokenOf } from './support'

const token = tokenOf()

// submit creates a job with two pods that start together.
async function submit(page: Page, name: string, cpu: string, annotations: Record<string, string> = {}): Promise<string> {
  const response = await page.request.post('/v1/jobs', {
    headers: { Authorization: `Bearer ${token}` },
    data: {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { name },
      spec: {
        parallelism: 2,
        completions: 2,
        template: {
          metadata: { annotations },
          spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'none', resources: { requests: { cpu } } }] },
        },
      },
    },
  })
  const job = (await response.json()) as { id: string }
  expect(response.status(), JSON.stringify(job)).toBe(201)
  return job.id
}

// change cancels or deletes a job through the API, as another client would.
async function change(page: Page, verb: 'cancel' | 'delete', id: string) {
  const headers = { Authorization: `Bearer ${token}` }
  const response = verb === 'cancel' ? await page.request.post(`/v1/jobs/${id}:cancel`, { headers }) : await page.request.delete(`/v1/jobs/${id}`, { headers })
  expect(response.ok(), await response.text()).toBe(true)
}

// Delete all jobs, so that each test starts with empty nodes.
test.afterEach(async ({ page }) => {
  const headers = { Authorization: `Bearer ${token}` }
  const { items } = (await (await page.request.get('/v1/jobs', { headers })).json()) as { items: { id: string }[] }
  for (const { id } of items) await page.request.delete(`/v1/jobs/${id}`, { headers })
})

test('a user sees why a job is waiting and cancels it', async ({ page }) => {
  await submit(page, 'seen-small', '100m')
  const greedy = await submit(page, 'seen-greedy', '64')
  await signIn(page, '/console/')
  await expect(page.getByRole('heading', { level: 1 })).toContainText('your action')
  await expect(page.getByRole('link', { name: 'seen-greedy' })).toBeVisible()
  await expectAccessible(page)

  await page.getByRole('navigation').getByRole('link', { name: 'Jobs' }).click()
  await expect(page.getByRole('row', { name: /seen-small/ })).toBeVisible()
  await expectAccessible(page)

  await page.getByRole('link', { name: 'seen-greedy' }).first().click()
  await expect(page).toHaveURL(new RegExp(greedy))
  await expect(page.getByRole('heading', { level: 1 })).toContainText('2 pods with 64 CPUs each')
  await expect(page.getByText('never', { exact: true }).first()).toBeVisible()
  await expectAccessible(page)

  await page.getByRole('button', { name: 'Cancel the job' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Go back' }).click()
  await expect(page.getByText('queued for')).toBeVisible()
  await page.getByRole('button', { name: 'Cancel the job' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Cancel the job' }).click()
  await expect(page.getByRole('heading', { level: 1 })).toContainText('Cancelled by')
})

test('user input is rendered as text', async ({ page }) => {
  await page.addInitScript(() => {
    window.alert = () => {
      document.title = 'a script has run'
    }
  })
  const id = await submit(page, 'seen-markup', '100m', { 'muster.sh/gang-members': '<img src=x onerror=alert(1)>' })
  await signIn(page, `/console/jobs/${id}`)
  await expect(page.getByRole('heading', { level: 1 })).toContainText('<img src=x onerror=alert(1)>')
  await expect(page).not.toHaveTitle('a script has run')
})

test('a user accepts a suggested change and the job starts', async ({ page }) => {
  const id = await submit(page, 'seen-wide', '6')
  await signIn(page, `/console/jobs/${id}`)
  await expect(page.getByText('never', { exact: true }).first()).toBeVisible()
  const alternative = page.getByRole('row', { name: /4 pods had 3 CPUs each/ })
  await expect(alternative).toContainText('now')
  await expectAccessible(page)
  await alternative.getByRole('button', { name: 'Resubmit' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Resubmit' }).click()
  await expect(page).toHaveURL(new RegExp(`/jobs/(?!${id})`))
  await expect(page.getByText('4 members on 4 nodes')).toBeVisible()
  await page.goto(`/console/jobs/${id}`)
  await expect(page.getByRole('heading', { level: 1 })).toContainText('Cancelled by')
})

test('the nodes page shows and highlights the jobs on each node', async ({ page }) => {
  await submit(page, 'seen-held', '1')
  await signIn(page, '/console/nodes')
  await expect(page.getByRole('heading', { level: 1 })).toContainText('CPUs are free')
  await page.getByRole('button', { name: 'seen-held' }).first().click()
  await expect(page).toHaveURL(/job=a%2Fseen-held/)
  await expectAccessible(page)
})

test('the nodes page shows the evidence for a quarantine', async ({ page }) => {
  const node = { name: 'worker-1', state: 'Quarantined', quarantine: '4 jobs of 3 namespaces failed on this node.', allocatable: { cpu: '8' }, free: { cpu: '8' } }
  await page.route('**/v1/nodes', (route) => route.fulfill({ json: { items: [node] } }))
  await signIn(page, '/console/nodes')
  await expect(page.getByRole('heading', { level: 1 })).toContainText('0 of 8 CPUs are free')
  await expect(page.getByText('worker-1 is quarantined.')).toBeVisible()
  await expect(page.getByText(node.quarantine)).toBeVisible()
  await expectAccessible(page)
})

test('the nodes page shows the GPUs that a window keeps empty as free', async ({ page }) => {
  const node = { name: 'worker-1', state: 'Ready', window: 'course', gpu: 'A100', allocatable: { cpu: '8', 'nvidia.com/gpu': '4' }, free: { cpu: '8', 'nvidia.com/gpu': '3' } }
  await page.route('**/v1/nodes', (route) => route.fulfill({ json: { items: [node] } }))
  await signIn(page, '/console/nodes')
  await expect(page.getByTitle('worker-1: reserved by a window').locator('.roll i')).toHaveClass(['c by', 'c ', 'c ', 'c '])
})

test('the nodes page has a timeline of windows and booked jobs', async ({ page }) => {
  const inHours = (hours: number) => new Date(Date.now() + hours * 3_600_000).toISOString()
  const common = { state: 'Upcoming', nodes: 2, occupied: 1, staying: 0 }
  const items = [
    { ...common, name: 'firmware', start: inHours(5), end: inHours(10), staying: 1 },
    { ...common, name: 'course', state: 'Active', start: inHours(-1), queues: ['teaching'] },
    { ...common, name: 'typo', state: 'Invalid', conflicts: ['invalid duration "<b>"'] },
  ]
  await page.route('**/v1/windows', (route) => route.fulfill({ json: { items, booked: [{ queue: 'nlp', nodes: 4, start: inHours(1), promised: true }] } }))
  await signIn(page, '/console/nodes')
  const rows = page.getByRole('region', { name: 'Timeline' }).getByRole('listitem')
  await expect(rows).toContainText([/course reserved for teaching/, /promised start in queue nlp/, /firmware.*1 workload will not leave/, /typo.*"<b>"/])
  const [track, bar] = await Promise.all([rows.nth(2).locator('.track').boundingBox(), rows.nth(2).locator('i').boundingBox()])
  expect((bar?.width ?? 0) / (track?.width ?? 1)).toBeCloseTo(Math.sqrt(10 / 11) - Math.sqrt(5 / 11), 1)
  await expectAccessible(page)
})

test('the queues page lists the policies', async ({ page }) => {
  await page.route('**/v1/queues*', async (route) => {
    const list = (await (await route.fetch()).json()) as { items: object[] }
    const policies = { maxRunning: 5, userTurns: true, idleGPUs: { timeoutSeconds: 1800 }, budget: { gpuHours: 10, used: 12 } }
    await route.fulfill({ json: { ...list, items: list.items.map((queue) => ({ ...queue, ...policies })) } })
  })
  await signIn(page, '/console/queues')
  await expect(page.getByText(/at most 5 jobs; users take turns; idle GPUs are released after 30 min .*; 12.00 of 10 GPU hours.*goes last/).first()).toBeVisible()
  await expectAccessible(page)
})

test('a user gets a start estimate and views queue usage', async ({ page }) => {
  await signIn(page, '/console/what-if?workers=2&cpus=1&memory=1')
  await expect(page.getByRole('heading', { level: 1 })).toContainText('would start now')
  await page.getByLabel('CPUs per worker').fill('64')
  await expect(page.getByText('never', { exact: true }).first()).toBeVisible()
  await expect(page).toHaveURL(/cpus=64/)
  await expectAccessible(page)
  await page.getByRole('link', { name: 'Queues' }).click()
  await expect(page.getByRole('row', { name: /default/ })).toBeVisible()
  await expectAccessible(page)
})

test('a link cannot put text into the command that is copied', async ({ page }) => {
  await signIn(page, '/console/what-if?workers=2&cpus=1&memory=1&queue=a;b&namespace=a')
  await expect(page.locator('.term code')).toHaveText('muster whatif 2 --cpus 1 --memory 1Gi --namespace a')
  await page.goto('/console/notebooks?namespace=a%0Aid')
  await expect(page.locator('.term code')).toHaveText('muster notebook list')
})

test('a user starts, stops and deletes a notebook', async ({ page }) => {
  await signIn(page, '/console/notebooks')
  await expect(page.getByRole('listitem').filter({ hasText: 'small' })).toContainText('now')
  await expectAccessible(page)
  await page.getByLabel('Name', { exact: true }).fill('seen-lab')
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await expect(page.getByRole('link', { name: 'Open JupyterLab for seen-lab' })).toHaveAttribute('href', /\/notebooks\/[a-z]+\/seen-lab\/$/)
  await expectAccessible(page)

  await page.getByRole('button', { name: 'Stop seen-lab' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Stop' }).click()
  await expect(page.getByRole('button', { name: 'Start seen-lab' })).toBeEnabled()
  await page.getByRole('button', { name: 'Delete seen-lab' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
  await expect(page.getByRole('row', { name: /seen-lab/ })).toHaveCount(0)
})

test('a user moves a waiting job to another queue', async ({ page }) => {
  const id = await submit(page, 'seen-moved', '1000')
  await signIn(page, `/console/jobs/${id}`)
  await page.getByRole('button', { name: 'Change queue' }).click()
  await page.getByRole('dialog').getByLabel('Queue').selectOption('seen')
  await expectAccessible(page)
  const resume = new Promise<Route>((resolve) => void page.route(/:resume$/, resolve, { times: 1 }))
  await page.getByRole('dialog').getByRole('button', { name: 'Change queue' }).click()
  const heldResume = await resume
  await expect(page.getByText('Moving the job to seen')).toBeVisible()
  const [warning] = await Promise.all([page.waitForEvent('dialog'), page.evaluate(() => void setTimeout(() => location.reload()))])
  expect(warning.type()).toBe('beforeunload')
  await warning.dismiss()
  await heldResume.continue()
  await expect(page.getByRole('link', { name: 'seen', exact: true }).first()).toBeVisible()
  await expect(page.getByText('queued for')).toBeVisible()
})

for (const step of ['suspend', 'resume']) {
  test(`a job that is cancelled before the step ${step} of a move stays cancelled`, async ({ page }) => {
    const id = await submit(page, `seen-raced-${step}`, '1000')
    await signIn(page, `/console/jobs/${id}`)
    await page.route(new RegExp(`:${step}$`), async (route) => {
      await page.request.post(`/v1/jobs/${id}:cancel`, { headers: headersOf() })
      await route.continue()
    }, { times: 1 })
    await page.getByRole('button', { name: 'Change queue' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Change queue' }).click()
    await expect(page.getByText('The move has stopped, because the job is now cancelled.')).toBeVisible()
    await expect(page.getByRole('button', { name: 'Run again' })).toBeVisible()
  })
}

test('rows do not move while the pointer is over the table', async ({ page }) => {
  const ids: string[] = []
  for (let i = 0; i < 6; i++) ids.push(await submit(page, `seen-row-${i}`, '100m'))
  await signIn(page, '/console/jobs?text=seen-row')
  const rows = page.getByRole('row', { name: /seen-row-/ })
  await expect(rows.getByRole('img', { name: 'Running' })).toHaveCount(6)
  await rows.nth(3).hover()
  const names = await rows.getByRole('link').allTextContents()
  const position = await rows.nth(3).boundingBox()
  await submit(page, 'seen-row-late', '100m')
  await change(page, 'cancel', ids[names[1] ? Number(names[1].slice(-1)) : 0] ?? '')
  await expect(rows.nth(1).getByRole('img', { name: 'Cancelled' })).toBeVisible()
  expect(await rows.getByRole('link').allTextContents()).toEqual(names)
  expect(await rows.nth(3).boundingBox()).toEqual(position)
  await page.mouse.move(2, 2)
  await expect(rows.first()).toContainText('seen-row-late')
  await expect(rows.last()).toContainText(names[1] ?? '')
  await expect(page).toHaveURL(/text=seen-row/)
})

test('cancelled jobs stay visible after they are deleted', async ({ page }) => {
  const ids = [await submit(page, 'seen-end-0', '100m'), await submit(page, 'seen-end-1', '64')]
  await signIn(page, '/console/jobs?text=seen-end')
  for (const id of ids) await change(page, 'cancel', id)
  const ended = page.getByRole('row', { name: /seen-end-/ }).filter({ hasText: /cancelled by/i })
  await expect(ended).toHaveCount(2)
  for (const id of ids) await change(page, 'delete', id)
  await page.reload()
  await expect(ended).toHaveCount(2)
  await page.getByRole('link', { name: 'seen-end-0' }).click()
  await expect(page.getByText(/^deleted /)).toBeVisible()
  // The overview and the job list show the same number of waiting jobs.
  const waiting = async () => Number(/(\d+) (?:jobs? )?(?:is|are) waiting\b/.exec((await page.getByRole('heading', { level: 1 }).textContent()) ?? '')?.[1] ?? 0)
  await expect(async () => {
    await page.getByRole('navigation').getByRole('link', { name: 'Overview' }).click()
    await expect(page.getByRole('heading', { level: 1 })).toContainText(/wait/)
    const overviewCount = await waiting()
    await page.getByRole('navigation').getByRole('link', { name: 'Jobs' }).click()
    expect(await waiting()).toBe(overviewCount)
  }).toPass()
})

// Simulated pods write no logs, so this test mocks the log response.
test('log search finds and highlights any substring', async ({ page }) => {
  const id = await submit(page, 'seen-log', '100m')
  const line = (text: string) => ({ time: '2030-01-01T00:00:01Z', pod: 'seen-log-0', role: 'pod-0', text })
  await page.route('**/v1/jobs/*/logs?*', (route) => {
    // The first response breaks after one line.
    const batch = new URL(route.request().url()).searchParams.has('cursor')
      ? { lines: [line('<img src=x> *')], lost: [{ code: 'Rotated', message: 'lines may be missing' }], end: true }
      : { lines: [line('stored \x1b[1morder\x1b[0m=ZX81-4471 (2 parts) in /data/part-00017.parquet')], cursor: 'next' }
    return route.fulfill({ body: `${JSON.stringify(batch)}\n` })
  })
  await change(page, 'cancel', id)
  await signIn(page, `/console/jobs/${id}?tab=logs`)
  const log = page.getByRole('region', { name: 'Log lines' })
  await expect(log).toContainText('<img src=x> *')
  for (const part of ['ZX8', 'order=ZX', '71 (2', 'part-000', '/data/', '17.par', '*', 'src=']) {
    await page.getByLabel('Search the log').fill(part)
    await expect(log.locator('mark')).toHaveText(part)
  }
  await expect(page.getByText('lines may be missing')).toBeVisible()
  await page.reload()
  await expect(log.locator('mark')).toHaveText('src=')
  await expect(page.getByRole('link', { name: 'Download' })).toHaveAttribute('href', /grep=src%3D.*download=true/)
})
