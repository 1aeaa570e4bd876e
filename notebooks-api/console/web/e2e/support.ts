import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

import { type Page, expect } from '@playwright/test'

// A role is a user of the tests. The Go test passes the token of "user" as MUSTER_TOKEN, and the token of any other
// role in a variable such as MUSTER_TOKEN_VIEWER.
export type Role = 'user' | 'viewer' | 'admin' | 'other'

export function tokenOf(role: Role = 'user'): string {
  const name = role === 'user' ? 'MUSTER_TOKEN' : `MUSTER_TOKEN_${role.toUpperCase()}`
  const token = process.env[name]
  if (!token) throw new Error(`${name} is not set`)
  return token
}

// headersOf returns the headers with which a test calls the API as another client would.
export function headersOf(role: Role = 'user'): Record<string, string> {
  return { Authorization: `Bearer ${tokenOf(role)}` }
}

// signIn opens a page of the console and signs in.
export async function signIn(page: Page, to: string, role: Role = 'user') {
  await page.goto(to)
  await page.getByLabel(/token/i).fill(tokenOf(role))
  await page.getByRole('button', { name: 'Sign in' }).click()
  await expect(page.getByRole('navigation', { name: 'Pages' })).toBeVisible()
}

// create sends a POST request to the API, and returns the ID of the new workload.
export async function create(page: Page, path: string, data: object, role: Role = 'user'): Promise<string> {
  const response = await page.request.post(path, { headers: headersOf(role), data })
  expect(response.status(), await response.text()).toBe(201)
  return ((await response.json()) as { id: string }).id
}

export async function openPage(page: Page, name: string) {
  await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name }).click()
}

export async function openTab(page: Page, name: string) {
  await page.getByRole('navigation', { name: 'Tabs' }).getByRole('link', { name }).click()
}

// confirm clicks a button, and then the button with the same label in the dialog that opens.
export async function confirm(page: Page, button: string, label = button) {
  await page.getByRole('button', { name: button, exact: true }).click()
  await page.getByRole('dialog').getByRole('button', { name: label, exact: true }).click()
}

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

interface Axe {
  run: () => Promise<{ violations: { id: string; nodes: { html: string }[] }[] }>
}

// expectAccessible checks that axe reports nothing, in the light and the dark theme.
export async function expectAccessible(page: Page) {
  await page.evaluate(axe)
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    const found = await page.evaluate(async () => {
      const { violations } = await (window as unknown as { axe: Axe }).axe.run()
      return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`)
    })
    expect(found, `${page.url()} in ${colorScheme}`).toEqual([])
  }
}

// expectFits checks that the page does not scroll sideways at the given widths, which default to a phone's width.
export async function expectFits(page: Page, widths = [390]) {
  const original = page.viewportSize()
  for (const width of widths) {
    await page.setViewportSize({ width, height: 844 })
    await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth), `${page.url()} at ${width} px`).toBeLessThanOrEqual(width)
  }
  if (original) await page.setViewportSize(original)
}
