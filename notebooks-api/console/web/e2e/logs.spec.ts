import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, type Socket, connect, createServer } from 'node:net'

import { type Page, expect, test } from '@playwright/test'

import { create, expectAccessible, expectFits, signIn } from './support'

// TestPeopleReadLogsInABrowser prepares the logs. Line N of a numbered log was written N milliseconds after start.
const setting = (name: string) => process.env[`MUSTER_${name}`] ?? ''
const start = Date.parse(setting('LOG_START'))
const logOf = (job: string) => `/console/jobs/${setting(`JOB_${job}`)}?tab=logs`

// Each search reads a million lines, which is slow on a busy machine.
test.describe.configure({ timeout: 400_000 })

const region = (page: Page) => page.getByRole('region', { name: 'Log lines' })
const texts = (page: Page) => region(page).locator('samp')
const summary = (page: Page) => page.locator('.logs .lead')
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const choose = (page: Page, name: string, option: string) => page.getByRole('combobox', { name }).selectOption(option)
const range = (first: number, length: number) => Array.from({ length }, (_, i) => first + i)

// numbers returns the numbers of the loaded lines.
async function numbers(page: Page): Promise<number[]> {
  return (await texts(page).allTextContents()).flatMap((text) => /(?:line|tick) (\d+)/.exec(text)?.slice(1).map(Number) ?? [])
}

// turnPage scrolls to an edge of the loaded lines. The next page must join them without a gap, and must not move them.
async function turnPage(page: Page, edge: 'top' | 'bottom') {
  const outermost = async () => (await numbers(page)).at(edge === 'top' ? 0 : -1)
  const before = await outermost()
  const line = await (edge === 'top' ? texts(page).first() : texts(page).last()).elementHandle()
  const position = await region(page).evaluate((box, { edge, line }) => {
    box.scrollTop = edge === 'top' ? 0 : box.scrollHeight
    return (line?.getBoundingClientRect().top ?? 0) - box.getBoundingClientRect().top
  }, { edge, line })
  await expect.poll(outermost).not.toBe(before)
  expect(await region(page).evaluate((box, line) => (line?.getBoundingClientRect().top ?? 0) - box.getBoundingClientRect().top, line)).toBe(position)
  const loaded = await numbers(page)
  expect(loaded).toEqual(range(loaded[0] ?? 0, loaded.length))
  expect(loaded.length).toBeLessThanOrEqual(3000)
}

test('a million lines are paged in both directions', async ({ page }) => {
  await signIn(page, logOf('LONG'))
  await expect(texts(page).last()).toContainText('line 999999 ')
  await region(page).scrollIntoViewIfNeeded()
  await expect(texts(page).last()).toBeInViewport()
  for (let i = 0; i < 4; i++) await turnPage(page, 'top')
  for (let i = 0; i < 2; i++) await turnPage(page, 'bottom')
  await expect(texts(page).last()).toContainText('line 999999 ')
  await press(page, 'Go to start')
  await expect(texts(page).first()).toContainText('line 0 ')
  for (let i = 0; i < 4; i++) await turnPage(page, 'bottom')
  await turnPage(page, 'top')
  await region(page).press('End')
  await expect(texts(page).last()).toContainText('line 999999 ')
})

test('pages have no gaps with more pods than the server merges', async ({ page }) => {
  await signIn(page, logOf('WIDE'))
  await expect(texts(page).last()).toContainText('line 5999 ')
  await turnPage(page, 'top')
  await press(page, 'Go to start')
  await expect(texts(page).first()).toContainText('line 0 ')
  await turnPage(page, 'bottom')
})

test('filters search the whole log, and the download has the same lines', async ({ page }) => {
  await signIn(page, logOf('LONG'))
  await page.getByLabel('Search the log').fill('info LINE 123456 ')
  await expect(summary(page)).toHaveText('1 matching line.')
  await expect(region(page).locator('mark')).toHaveText('INFO line 123456')
  await page.getByLabel('Search the log').fill('absent')
  await expect(summary(page)).toHaveText('No matching lines.')
  await press(page, 'Clear filters')
  await choose(page, 'Level', 'Warnings and errors')
  await expect(summary(page)).toHaveText('20 matching lines.')
  await choose(page, 'Source', 'stderr')
  await expect.poll(() => numbers(page)).toEqual(range(0, 10).map((i) => i * 100_000 + 8))
  await choose(page, 'Source', 'stdout and stderr')
  await choose(page, 'Pod', 'pod-1')
  const errors = range(0, 10).map((i) => i * 100_000 + 7)
  await expect.poll(() => numbers(page)).toEqual(errors)
  await expectAccessible(page)
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: 'Download' }).click()])
  const saved = readFileSync(await download.path(), 'utf8').trimEnd().split('\n')
  expect(saved.map((line) => line.replace(/^\S+ /, ''))).toEqual(errors.map((n) => `pod-1 \x1b[31mERROR\x1b[0m line ${n} of the import`))

  await page.goto(`${logOf('LONG')}&container=typo`)
  await expect(page.getByText('has no container typo')).toBeVisible()
  await choose(page, 'Container', 'main')
  await expect(texts(page).last()).toContainText('line 999999 ')
})

test('a link shows the same lines in another time zone', async ({ browser }) => {
  const clock = (second: number, hours: number) => new Date(start + second * 1000 + hours * 3_600_000).toISOString().slice(0, 19)
  const field = (second: number, hours: number) => clock(second, hours).replace(/:00$/, '')
  const tokyo = await browser.newPage({ timezoneId: 'Asia/Tokyo' })
  await signIn(tokyo, `${logOf('LONG')}&grep=00+of`)
  await tokyo.getByLabel('From', { exact: true }).fill(field(61, 9))
  await tokyo.getByLabel('To', { exact: true }).fill(field(62, 9))
  const expected = range(610, 20).map((n) => n * 100)
  await expect.poll(() => numbers(tokyo)).toEqual(expected)

  const delhi = await browser.newPage({ timezoneId: 'Asia/Kolkata' })
  await signIn(delhi, tokyo.url())
  await expect.poll(() => numbers(delhi)).toEqual(expected)
  await expect(delhi.getByRole('button', { name: /^Asia\/(Kolkata|Calcutta)$/, pressed: true })).toBeVisible()
  await expect(region(delhi).locator('time').first()).toHaveText(`${clock(61, 5.5).replace('T', ' ')}.000`)
  await press(delhi, 'UTC')
  await expect(delhi).toHaveURL(/tz=UTC/)
  await delhi.reload()
  await expect(region(delhi).locator('time').first()).toHaveText(`${clock(61, 0).replace('T', ' ')}.000`)
  await expect(delhi.getByLabel('To', { exact: true })).toHaveValue(new RegExp(`^${field(62, 0)}`))
  await Promise.all([tokyo.close(), delhi.close()])
})

test('lines look and are copied as in a terminal', async ({ page, context }) => {
  await context.grantPermissions(['clipboard-read'])
  await signIn(page, logOf('STYLED'))
  await expect(summary(page)).toHaveText('7 lines.')
  await expect(region(page).locator('.ansi-red.ansi-bold')).toHaveText('ERROR')
  await expect(region(page).locator('img, a')).toHaveCount(0)
  await region(page).focus()
  await region(page).evaluate((box) => getSelection()?.selectAllChildren(box))
  await page.keyboard.press('ControlOrMeta+C')
  expect((await page.evaluate(() => navigator.clipboard.readText())).split('\n')).toEqual([
    'ERROR disk <img src=x onerror=alert(1)> is full', '100% done', '', '\tindented  twice link', 'short', `${'wide '.repeat(2000)}end`,
    'black green yellow blue magenta cyan white 256 RGB on red inverse faint', '',
  ])
  await expectAccessible(page)
  await page.getByRole('button', { name: /more characters/ }).click()
  expect(await texts(page).nth(5).innerText()).toMatch(/end$/)
  await expectFits(page)
})

test('loading, waiting, lost lines and a missing permission are not shown as an empty log', async ({ page, browser }) => {
  let release: () => void = () => undefined
  const released = new Promise<void>((resolve) => (release = resolve))
  await page.route('**/logs?*', async (route) => {
    await released
    await route.fulfill({ body: `${JSON.stringify({ lost: [{ code: 'Rotated', message: 'lines of pod x may be missing' }], end: true })}\n` })
  })
  await signIn(page, logOf('STYLED'))
  await expect(summary(page)).toHaveText('Loading the log…')
  release()
  await expect(summary(page)).toHaveText('No lines in the available part of the log.')
  await expect(page.getByText('Lines of pod x may be missing')).toBeVisible()
  await expectAccessible(page)
  await page.unrouteAll()

  const containers = [{ name: 'main', image: 'busybox:1.37', resources: { requests: { cpu: '1000' } } }]
  const spec = { template: { spec: { restartPolicy: 'Never', containers } } }
  const id = await create(page, '/v1/jobs', { apiVersion: 'batch/v1', kind: 'Job', metadata: { generateName: 'large-' }, spec })
  await page.goto(`/console/jobs/${id}?tab=logs`)
  await expect(summary(page)).toHaveText('The log has not started yet.')

  const other = await browser.newPage()
  await signIn(other, logOf('STYLED'), 'other')
  await expect(other.getByRole('heading', { name: 'You do not have permission to read logs' })).toBeVisible()
  await other.close()
})

// startProxy forwards connections to a server, unless the proxy is cut.
async function startProxy(server: URL) {
  const sockets = new Set<Socket>()
  let isCut = false
  const proxy = createServer((client) => {
    if (isCut) return void client.destroy()
    const upstream = connect(Number(server.port), server.hostname)
    for (const [from, to] of [[client, upstream], [upstream, client]] as const) {
      sockets.add(from.on('error', () => to.destroy()))
      from.pipe(to)
    }
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve).unref())
  const cut = (value: boolean) => {
    isCut = value
    for (const socket of sockets) socket.destroy()
  }
  return { url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, cut }
}

test('following survives a lost connection, a restart and a pause', async ({ page }) => {
  const proxy = await startProxy(new URL(setting('SERVER_WITHOUT_STORE')))
  const newest = async () => (await numbers(page)).at(-1) ?? 0
  const expectMore = async () => {
    const before = await newest()
    await expect.poll(newest).toBeGreaterThan(before + 50)
    const loaded = await numbers(page)
    expect(loaded).toEqual(range(loaded[0] ?? 0, loaded.length))
    await expect(summary(page)).toHaveText('Following new lines.')
  }
  await signIn(page, proxy.url + logOf('LIVE'))
  await expectMore()

  proxy.cut(true)
  await expect(page.getByText('Reconnecting…')).toBeVisible()
  writeFileSync(`${setting('COUNTER_DIR')}/crash`, '')
  proxy.cut(false)
  await expect(texts(page).filter({ hasText: 'panic: asked to crash' })).toHaveCount(1)
  await expectMore()
  await expect(page.getByText('This log is incomplete.')).toBeHidden()

  await region(page).hover()
  await page.mouse.wheel(0, -200)
  await expect(summary(page)).toHaveText('Following is paused.')
  await press(page, 'Follow')
  await expectMore()

  await page.getByLabel('Previous run only').check()
  await expect(texts(page).last()).toHaveText('panic: asked to crash')
  await expect(page.getByRole('button', { name: 'Pause' })).toBeHidden()
})
