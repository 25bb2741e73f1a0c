// The deployed forms, each in its latest version.

import { filePage } from '../editor/file-list.mjs';
import { chooseByName } from '../resources.mjs';

const idOf = form => form.formId;

export default filePage('forms', 'form', {
    idOf,
    async load(reader, console) {
        const { tenant } = console.route.query;
        const { items } = await reader.get('/thalweg/v1/forms');
        return chooseByName(items.filter(form => !tenant || form.tenantId === tenant), console, idOf);
    },
    detail: { title: 'editor.file', of: form => form.resourceName },
});
