import { expect, test } from '@playwright/test'

import { expectAccessible, signIn, tokenOf } from './support'

test('a form keeps its input while the user signs in again', async ({ page, context }) => {
  await signIn(page, '/console/submit')
  const [command, estimate] = [page.getByLabel('Command', { exact: true }), page.getByRole('status', { name: 'Expected start' })]
  await command.fill('python train.py')
  await context.clearCookies()
  await page.getByLabel('Image', { exact: true }).fill('busybox:1.37')
  const dialog = page.getByRole('dialog', { name: 'Your session has ended' })
  await dialog.getByRole('button', { name: 'Continue' }).click()
  await expect(dialog).toContainText('You are not signed in yet')
  await expectAccessible(page)

  const [tab] = await Promise.all([context.waitForEvent('page'), dialog.getByRole('link', { name: 'Sign in again' }).click()])
  await tab.getByLabel(/token/i).fill(tokenOf())
  await tab.getByRole('button', { name: 'Sign in' }).click()
  await expect(tab.getByRole('heading')).toHaveText('You are signed in.')
  await tab.close()
  await page.evaluate(() => dispatchEvent(new Event('focus'))) // In Playwright, every tab always has the focus.
  await expect(dialog).toBeHidden()
  await expect(command).toHaveValue('python train.py')
  await expect(estimate.locator('.when')).toBeVisible()
})
