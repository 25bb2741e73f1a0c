// Begins the console.

import { keepChoices } from './clusters.mjs';
import { Console } from './console.mjs';
import { chooseZone } from './locale.mjs';
import { finishSignOn } from './login.mjs';
import { chooseLanguage, languageTag } from './text.mjs';

keepChoices();
chooseLanguage([localStorage.getItem('language'), ...navigator.languages].filter(Boolean));
chooseZone(localStorage.getItem('time zone'));
document.documentElement.lang = languageTag();
finishSignOn().then(problem => new Console(document.getElementById('console')).start(problem));
