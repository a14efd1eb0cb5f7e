// The functions of the module `lab`, which `cargo page` generates from web/src/lib.rs.

export function rules(): string;
export function slideText(lab: unknown): string;
export function printable(lab: unknown, page: string): string;
export function layOutSlides(lab: unknown, isByPage: boolean): void;
export function search(lab: unknown, question: string): string;
export function searchNotice(question: string): string | undefined;
export function lookUp(lab: unknown, line: string): void;
export function openSearch(lab: unknown): void;
export function pickIslands(lab: unknown): void;
export function endExcursion(lab: unknown): void;
export function canDeleteSave(name: string): boolean;
export function deleteSave(name: string): string | undefined;
export function restoreSave(name: string, text: string): void;
