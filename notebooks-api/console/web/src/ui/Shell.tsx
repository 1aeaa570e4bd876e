import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { Link } from 'react-router'

import { me } from '../api/queries'
import { shortUserName } from '../format/time'
import { Find } from './Find'
import { Navigation } from './Navigation'
import { SignInAgain } from './SignInAgain'
import { useTheme } from './theme'

// Shell is the layout that all pages share.
export function Shell({ children }: { children: ReactNode }) {
  const toggleTheme = useTheme()
  return (
    <>
      <a className="skip" href="#main">Skip to main content</a>
      <header className="top">
        <Link className="brand" to="/"><Logo /> Muster</Link>
        <Navigation />
        <span className="end">
          <Find />
          <button className="btn" onClick={toggleTheme} aria-label="Switch between light and dark theme">◐</button>
          <CurrentUser />
        </span>
      </header>
      <main id="main" tabIndex={-1}>{children}</main>
      <SignInAgain />
    </>
  )
}

function CurrentUser() {
  const { data } = useQuery(me)
  return (
    <>
      <span className="live user" title={data?.name}>{data && shortUserName(data.name)}</span>
      <form method="post" action="/logout"><button className="btn">Sign out</button></form>
    </>
  )
}

export function Logo() {
  return (
    <svg width="14" height="14" viewBox="0 0 14 14" aria-hidden="true" fill="currentColor">
      <path d="M0 0h6v6H0zM8 0h6v6H8zM0 8h6v6H0z" />
      <path d="M9 9h4v4H9z" fill="none" stroke="var(--wants-on)" strokeWidth="2" />
    </svg>
  )
}
