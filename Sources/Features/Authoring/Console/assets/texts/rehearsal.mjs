// Texts of the rehearsal before a deployment: English, German.

export const rehearsalTexts = {
    'rehearsal.running': ['Replaying finished instances…', 'Beendete Instanzen werden nachgespielt …'],
    'rehearsal.failed': ['No instances were replayed: {reason}', 'Es wurden keine Instanzen nachgespielt: {reason}'],
    'rehearsal.title': ['Finished instances, replayed: {number}', 'Nachgespielte beendete Instanzen: {number}'],
    'rehearsal.same': ['Same path: {number}', 'Gleicher Pfad: {number}'],
    'rehearsal.different': ['Different: {number}', 'Abweichend: {number}'],
    'rehearsal.unknown': ['Not known: {number}', 'Nicht bekannt: {number}'],
    'rehearsal.example': ['for example', 'zum Beispiel'],
    'rehearsed.OTHER_VALUE': ['ends with another value of {other}', 'endet mit einem anderen Wert von {other}'],
    'rehearsed.OTHER_STEP': ['goes to {element} instead of {other}', 'geht zu {element} statt zu {other}'],
    'rehearsed.ADDED_STEP': ['also goes to {element}', 'geht auch zu {element}'],
    'rehearsed.SKIPPED_STEP': ['does not go to {element}', 'geht nicht zu {element}'],
    'rehearsed.INCIDENT': ['stops with an incident at {element}', 'hält mit einer Störung bei {element} an'],
    'rehearsed.REFUSED': ['has its answer refused at {element}', 'die Antwort bei {element} wird abgelehnt'],
    'rehearsed.FORM_REFUSES': [
        'has its value of {other} refused by the form of {element}',
        'das Formular von {element} lehnt den Wert von {other} ab',
    ],
    'rehearsed.WAITS': ['goes on waiting at {element}', 'wartet weiter bei {element}'],
    'rehearsed.NO_START': ['does not start', 'startet nicht'],
    'rehearsed.NEW_STEP': [
        'reaches {element}, which is new and has no recorded answer',
        'erreicht den neuen Schritt {element}, für den keine Antwort aufgezeichnet ist',
    ],
    'rehearsed.NEW_FIELD': [
        'has no recorded value for {other} in the form of {element}',
        'für {other} im Formular von {element} ist kein Wert aufgezeichnet',
    ],
    'rehearsed.LATER_TIMER': [
        'waits longer for the timer {element}, and nothing is recorded of that time',
        'wartet länger auf den Timer {element}, und aus dieser Zeit ist nichts aufgezeichnet',
    ],
    'rehearsed.NOT_KEPT': ['its events are no longer kept', 'die Ereignisse sind schon gelöscht'],
    'rehearsed.NOT_REPLAYABLE': [
        'its recording does not replay even with the files that it ran with',
        'die Aufzeichnung lässt sich auch mit den damaligen Dateien nicht nachspielen',
    ],
    'rehearsed.LIMIT': [
        'the rehearsal has reached its limit of time or memory',
        'die Probe hat ihre Grenze für Zeit oder Speicher erreicht',
    ],
};
