// Begins the console.

import { Console } from './console.mjs';
import { chooseLanguage, languageTag } from './text.mjs';

chooseLanguage([localStorage.getItem('language'), ...navigator.languages].filter(Boolean));
document.documentElement.lang = languageTag();
new Console(document.getElementById('console')).start();
