// Texts of services: English, German.

export const serviceTexts = {
    'page.services': ['Services', 'Dienste'],
    'services.hint': [
        'Descriptions of the providers among which a running process chooses.',
        'Beschreibungen der Anbieter, unter denen ein laufender Prozess wählt.',
    ],
    'services.empty': [
        'No service is described yet. Add one here, or deploy a file:',
        'Noch ist kein Dienst beschrieben. Legen Sie hier einen an, oder stellen Sie eine Datei bereit:',
    ],
    'services.add': ['Add a service', 'Dienst anlegen'],
    'services.description': ['Description in YAML', 'Beschreibung in YAML'],
    'services.edit-hint': [
        'Running instances choose from the new version at once.',
        'Laufende Instanzen wählen sofort aus der neuen Version.',
    ],
    'services.service': ['Service', 'Dienst'],
    'services.summary': ['Summary', 'Zusammenfassung'],
    'services.providers': ['Providers', 'Anbieter'],
    'services.first': ['The first {count} providers', 'Die ersten {count} Anbieter'],
    'services.provider': ['Provider', 'Anbieter'],
    'services.priority': ['Priority', 'Priorität'],
    'services.price': ['Price', 'Preis'],
    'services.probe': ['Health probe', 'Verfügbarkeitsprüfung'],
    'services.attributes': ['Attributes', 'Attribute'],
    'services.outputs': ['Outputs', 'Ausgaben'],
    'services.try': ['Try a rule', 'Regel ausprobieren'],
    'services.try-hint': [
        'This shows which provider would be chosen. None is called.',
        'Das zeigt, welcher Anbieter gewählt würde. Keiner wird aufgerufen.',
    ],
    'services.rule': ['Rule in FEEL', 'Regel in FEEL'],
    'services.selection': ['What the rule would choose', 'Was die Regel wählen würde'],
    'services.bindings': ['Latest calls', 'Letzte Aufrufe'],
    'services.no-bindings': ['No instance has called it yet.', 'Noch hat ihn keine Instanz aufgerufen.'],
    'candidate.healthy': ['Available', 'Verfügbar'],
    'candidate.CHOSEN': ['Chosen', 'Gewählt'],
    'candidate.STANDBY': ['Standby', 'Ersatz'],
    'candidate.EXCLUDED': ['Excluded', 'Ausgeschlossen'],
    'candidate.UNHEALTHY': ['Unhealthy', 'Gestört'],
};
