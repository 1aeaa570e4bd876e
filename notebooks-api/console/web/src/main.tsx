import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { BrowserRouter } from 'react-router'

import { App } from './App'
import { Problem } from './api/client'
import './style/tokens.css'
import './style/parts.css'
import './style/pages.css'

const client = new QueryClient({
  defaultOptions: {
    queries: {
      staleTime: 1000,
      // Do not retry 4xx errors: the same request would fail again.
      retry: (failures, error) => failures < 2 && !(error instanceof Problem && error.status >= 400 && error.status < 500),
    },
  },
})

// Some actions need several requests, such as cancelling many jobs. Leaving the page would end them halfway.
window.addEventListener('beforeunload', (event) => {
  if (client.isMutating() > 0) event.preventDefault()
})

const root = document.getElementById('root')
if (root) {
  createRoot(root).render(
    <StrictMode>
      <QueryClientProvider client={client}>
        <BrowserRouter basename={import.meta.env.BASE_URL}>
          <App />
        </BrowserRouter>
      </QueryClientProvider>
    </StrictMode>,
  )
}
