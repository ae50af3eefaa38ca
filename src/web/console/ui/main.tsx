// The entry point of the console's browser bundle.

import './styles/tokens.css'
import './styles/base.css'
import './styles/layout.css'
import './styles/components.css'
import './styles/administration.css'

import { render } from 'preact'

import { App } from './layout/app.tsx'
import { applyTheme } from './layout/theme.ts'

// The browser would resolve the icon's relative URL again after each navigation.
const icon = document.querySelector<HTMLLinkElement>('link[rel=icon]')!
icon.setAttribute('href', icon.href)

applyTheme()
render(<App />, document.querySelector('#app')!)
