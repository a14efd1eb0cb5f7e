// A `bcryptprimitives.dll` for tools/wine. Every Rust program loads that library, so it can fill two
// gaps of Wine 8 without a change to the program.

#include <windows.h>

// Rust takes its random numbers from this function, which Wine lacks.
BOOLEAN NTAPI SystemFunction036(PVOID data, ULONG size);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T size) { return SystemFunction036(data, size); }

// Wine's console claims to understand escape sequences, but counts them as text and garbles them. If
// SCREEN_DEVICE names a terminal, the program's output goes straight there. Keys, modes and the size of
// the window still pass through the console.
static HANDLE screen;

static BOOL WINAPI write_to_screen(HANDLE console, const WCHAR *text, DWORD length, DWORD *written, void *reserved) {
    // Rust writes at most 4,096 UTF-16 units at once, and each needs at most three bytes.
    char bytes[3 * 4096];
    DWORD size = WideCharToMultiByte(CP_UTF8, 0, text, length, bytes, sizeof bytes, NULL, NULL);

    for (DWORD sent = 0, count; sent < size; sent += count) {
        if (!WriteFile(screen, bytes + sent, size - sent, &count, NULL)) return FALSE;
    }
    *written = length;
    return size > 0;
}

// Makes the program call `replacement` instead of the imported function `original`.
static void replace_import(void *original, void *replacement) {
    BYTE *program = (BYTE *)GetModuleHandleW(NULL);
    IMAGE_NT_HEADERS *headers = (IMAGE_NT_HEADERS *)(program + ((IMAGE_DOS_HEADER *)program)->e_lfanew);
    IMAGE_DATA_DIRECTORY table = headers->OptionalHeader.DataDirectory[IMAGE_DIRECTORY_ENTRY_IAT];
    void **imports = (void **)(program + table.VirtualAddress);

    DWORD protection;
    VirtualProtect(imports, table.Size, PAGE_READWRITE, &protection);
    for (size_t index = 0; index < table.Size / sizeof *imports; index++) {
        if (imports[index] == original) imports[index] = replacement;
    }
    VirtualProtect(imports, table.Size, protection, &protection);
}

BOOL WINAPI DllMain(HINSTANCE library, DWORD reason, void *reserved) {
    char device[MAX_PATH];
    if (reason != DLL_PROCESS_ATTACH || !GetEnvironmentVariableA("SCREEN_DEVICE", device, sizeof device)) return TRUE;

    screen = CreateFileA(device, GENERIC_WRITE, FILE_SHARE_READ | FILE_SHARE_WRITE, NULL, OPEN_EXISTING, 0, NULL);
    replace_import(WriteConsoleW, write_to_screen);
    return screen != INVALID_HANDLE_VALUE;
}
