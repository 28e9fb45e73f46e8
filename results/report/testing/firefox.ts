/** Launches the system's Firefox for tests, headless and without background network traffic, over WebDriver BiDi. */
import { type Browser, launch } from 'puppeteer-core'

/** Puppeteer switches off updates and telemetry. Without name lookups, no other service can be reached either. */
const QUIET = {
  'network.dns.disabled': true,
  'network.trr.mode': 5,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'dom.push.connection.enabled': false,
  'media.gmp-manager.updateEnabled': false,
}

export const launchFirefox = (): Promise<Browser> =>
  launch({ browser: 'firefox', executablePath: '/usr/bin/firefox-esr', extraPrefsFirefox: QUIET, timeout: 0 })
