import { expect, test } from '@playwright/test'

// These tests measure how long each page takes to show its main content with an empty browser cache.
// hack/console-figures runs them on a cluster with thousands of nodes and jobs.
test.skip(!process.env.FIGURES, 'FIGURES is not set')

const token = process.env.MUSTER_TOKEN ?? ''
const rounds = 5

// contentSelectors maps each page to the selector of its main content.
const contentSelectors = { jobs: '.rows td a', '': '.why li', nodes: '.nd', queues: '.tree td a' }

test('time to first content', async ({ browser }) => {
  test.setTimeout(600_000)
  const baseURL = process.env.MUSTER_SERVER ?? ''
  const entry = await browser.newContext({ baseURL })
  const page = await entry.newPage()
  await page.goto('/console/')
  await page.getByLabel(/token/i).fill(token)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await expect(page.getByRole('navigation')).toBeVisible()
  const signedIn = await entry.storageState()
  await entry.close()
  for (const [path, selector] of Object.entries(contentSelectors)) {
    const times: number[] = []
    for (let i = 0; i < rounds; i++) {
      const context = await browser.newContext({ baseURL, storageState: signedIn })
      const freshPage = await context.newPage()
      await freshPage.goto(`/console/${path}`, { waitUntil: 'commit' })
      const shownAt = await freshPage.waitForFunction((css) => document.querySelector(css) && performance.now(), selector, { polling: 'raf', timeout: 60_000 })
      times.push(Number(await shownAt.jsonValue()))
      await context.close()
    }
    times.sort((a, b) => a - b)
    const [fastest, median, slowest] = [0, (rounds - 1) / 2, rounds - 1].map((i) => ((times[i] ?? 0) / 1000).toFixed(2))
    console.log(`/console/${path}: ${median} s (${fastest} to ${slowest})`)
  }
})

test('scrolling through a thousand jobs', async ({ page }) => {
  test.setTimeout(300_000)
  await page.goto('/console/jobs')
  await page.getByLabel(/token/i).fill(token)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await expect(page.getByRole('table')).toBeVisible()
  for (let shown = 100; shown < 1000; shown += 100) {
    await expect(page.getByText(new RegExp(`^${shown} of `))).toBeVisible()
    await page.getByRole('button', { name: 'Show more' }).click()
  }
  await page.evaluate(() => scrollTo(0, 0))
  const frames = await page.evaluate(
    () =>
      new Promise<number[]>((done) => {
        const times: number[] = []
        let last = performance.now()
        const end = last + 15_000
        const step = (now: number) => {
          times.push(now - last)
          last = now
          scrollBy(0, 30)
          if (now < end) requestAnimationFrame(step)
          else done(times)
        }
        requestAnimationFrame(step)
      }),
  )
  frames.sort((a, b) => a - b)
  const at = (part: number) => Math.round(frames[Math.floor(part * (frames.length - 1))] ?? 0)
  console.log(`${frames.length} frames in 15 s of scrolling: half took ${at(0.5)} ms, 99 % up to ${at(0.99)} ms, the longest ${at(1)} ms`)
})
