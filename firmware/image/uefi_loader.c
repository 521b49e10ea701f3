// The boot loader of the x86-64 image. It does for UEFI what boot.cmd does for U-Boot, with the same bytes on the disk: it picks a slot,
// counts the attempt, verifies the slot and starts its kernel. GRUB and systemd-boot would keep that count in a FAT file without a checksum.
//
// The attempt is on the disk before anything of the slot is used, and every failure after that reboots, so a bad slot runs out of attempts.
#include <efi.h>
#include <stdbool.h>

enum {
  kSector = 512,
  kBlockSectors = 8,
  kStateSector = 0x7000,  // cli/gateway/slot_state.h; the second copy follows
  kSizesSector = 0x20000,  // within a slot; the kernel and the initrd follow
  kPartitionTable = 446,
  kWatchdogSeconds = 300,
};

// A U-Boot environment: "name=value" strings, each ending in a zero byte.
typedef struct {
  UINT32 crc;
  char text[kBlockSectors * kSector - 4];
} Variables;

typedef struct {
  char slot, tries;  // 'a' or 'b', and a digit
  const char* spare;
} SlotState;

static EFI_SYSTEM_TABLE* firmware;
static EFI_BOOT_SERVICES* services;
static EFI_BLOCK_IO* disk;
static EFI_GUID loaded_image_guid = LOADED_IMAGE_PROTOCOL, device_path_guid = DEVICE_PATH_PROTOCOL, block_io_guid = BLOCK_IO_PROTOCOL;

static void print(const char* text) {
  for (; *text; ++text) firmware->ConOut->OutputString(firmware->ConOut, (CHAR16[]){*text, 0});
}

_Noreturn static void reboot(const char* reason) {
  print("Ringlet: "), print(reason), print("\r\n");
  services->Stall(2000000);
  for (;;) firmware->RuntimeServices->ResetSystem(EfiResetCold, EFI_LOAD_ERROR, 0, NULL);
}

// Zeroed, and aligned for any disk controller.
static void* allocate(UINTN bytes) {
  EFI_PHYSICAL_ADDRESS address = 0;
  if (EFI_ERROR(services->AllocatePages(AllocateAnyPages, EfiLoaderData, EFI_SIZE_TO_PAGES(bytes), &address))) reboot("out of memory");
  services->SetMem((void*)address, bytes, 0);
  return (void*)address;
}

static void* protocol_of(EFI_HANDLE handle, EFI_GUID* guid) {
  void* protocol = NULL;
  if (EFI_ERROR(services->HandleProtocol(handle, guid, &protocol))) reboot("the UEFI firmware lacks a required protocol");
  return protocol;
}

// The disk's device path is that of the loader's partition, up to the partition's own node.
static void open_disk(EFI_HANDLE loader) {
  const EFI_LOADED_IMAGE* image = protocol_of(loader, &loaded_image_guid);
  EFI_DEVICE_PATH *partition = protocol_of(image->DeviceHandle, &device_path_guid), *node = partition;
  while (!IsDevicePathEnd(node) && DevicePathType(node) != MEDIA_DEVICE_PATH) node = NextDevicePathNode(node);
  const UINTN bytes = (char*)node - (char*)partition;
  EFI_DEVICE_PATH *path = allocate(bytes + sizeof *path), *end = (EFI_DEVICE_PATH*)((char*)path + bytes);
  services->CopyMem(path, partition, bytes);
  SetDevicePathEndNode(end);
  EFI_HANDLE handle = NULL;
  if (EFI_ERROR(services->LocateDevicePath(&block_io_guid, &path, &handle))) reboot("cannot find the boot disk");
  disk = protocol_of(handle, &block_io_guid);
  if (disk->Media->BlockSize != kSector) reboot("the disk must have sectors of 512 bytes");
}

// NULL if they cannot be read.
static char* read_sectors(UINT64 first, UINTN count) {
  char* bytes = allocate(count * kSector);
  return EFI_ERROR(disk->ReadBlocks(disk, disk->Media->MediaId, first, count * kSector, bytes)) ? NULL : bytes;
}

static UINT32 crc_of(void* bytes, UINTN count) {
  UINT32 crc = 0;
  services->CalculateCrc32(bytes, count, &crc);
  return crc;
}

static const Variables* read_variables(UINT64 sector) {
  Variables* variables = (Variables*)read_sectors(sector, kBlockSectors);
  if (!variables || variables->crc != crc_of(variables->text, sizeof variables->text)) return NULL;
  variables->text[sizeof variables->text - 2] = variables->text[sizeof variables->text - 1] = 0;
  return variables;
}

// Empty if the variable is missing.
static const char* value_of(const Variables* variables, const char* name) {
  for (const char* at = variables->text; *at; ++at) {
    const char* rest = name;
    while (*rest && *at == *rest) ++at, ++rest;
    if (!*rest && *at == '=') return at + 1;
    while (*at) ++at;
  }
  return "";
}

static UINT32 hex_of(const Variables* variables, const char* name) {
  UINT32 number = 0;
  for (const char* digit = value_of(variables, name); *digit; ++digit) number = number * 16 + (*digit <= '9' ? *digit - '0' : *digit - 'a' + 10);
  return number;
}

static char* append(char* end, const char* text) {
  while (*text) *end++ = *text++;
  return end;
}

// If both copies are lost, the slots take turns until one works.
static SlotState read_state(void) {
  const Variables* stored = read_variables(kStateSector);
  if (!stored) stored = read_variables(kStateSector + kBlockSectors);
  if (!stored) return (SlotState){'a', '3', "failed"};
  const char spare = *value_of(stored, "spare");
  return (SlotState){*value_of(stored, "slot"), *value_of(stored, "tries"), spare == 'y' ? "yes" : spare == 'f' ? "failed" : "no"};
}

static SlotState after_attempt(SlotState state) {
  if (state.tries > '0') return (SlotState){state.slot, state.tries - 1, state.spare};
  if (*state.spare == 'n') return (SlotState){state.slot, '2', state.spare};
  return (SlotState){state.slot == 'a' ? 'b' : 'a', '2', "failed"};
}

// A disk that has become read-only still boots.
static void write_state(SlotState state, const char* boot_id) {
  Variables* variables = allocate(sizeof *variables);
  char* end = append(append(variables->text, "slot="), (char[]){state.slot, 0});
  end = append(append(end + 1, "tries="), (char[]){state.tries, 0});
  end = append(append(end + 1, "spare="), state.spare);
  append(append(end + 1, "boot="), boot_id);
  variables->crc = crc_of(variables->text, sizeof variables->text);
  for (int copy = 0; copy < 2; ++copy) {
    disk->WriteBlocks(disk, disk->Media->MediaId, kStateSector + copy * kBlockSectors, sizeof *variables, variables);
    disk->FlushBlocks(disk);
  }
}

// Every disk with this image has the same signature. By this ID the initrd recognizes the one that booted.
static const char* new_boot_id(void) {
  static char id[17];
  const UINT64 cycles = __builtin_readcyclecounter();
  for (int i = 0; i < 16; ++i) id[i] = "0123456789abcdef"[cycles >> 4 * i & 15];
  return id;
}

static UINT32 first_sector_of(char slot) {
  char* table = read_sectors(0, 1);
  if (!table) reboot("cannot read the partition table");
  UINT32 sector = 0;
  services->CopyMem(&sector, table + kPartitionTable + (slot == 'a' ? 16 : 32) + 8, sizeof sector);
  return sector;
}

// build.sh stores checksums in U-Boot's byte order.
static void verify(char* bytes, UINTN sectors, UINT32 crc) {
  if (!bytes || crc_of(bytes, sectors * kSector) != __builtin_bswap32(crc)) reboot("this slot is corrupt");
}

// Linux asks for its initrd with the LoadFile2 protocol, on a device path that it defines.
typedef struct Initrd {
  EFI_STATUS (*load)(struct Initrd*, EFI_DEVICE_PATH*, BOOLEAN, UINTN*, void*);
  char* bytes;
  UINTN size;
} Initrd;

static EFI_STATUS load_initrd(Initrd* initrd, EFI_DEVICE_PATH* path, BOOLEAN is_boot, UINTN* size, void* into) {
  (void)path, (void)is_boot;
  const bool fits = into && *size >= initrd->size;
  *size = initrd->size;
  if (fits) services->CopyMem(into, initrd->bytes, initrd->size);
  return fits ? EFI_SUCCESS : EFI_BUFFER_TOO_SMALL;
}

static void offer_initrd(char* bytes, UINTN size) {
  static EFI_GUID load_file2_guid = {0x4006c0c1, 0xfcb3, 0x403e, {0x99, 0x6d, 0x4a, 0x6c, 0x87, 0x24, 0xe0, 0x6d}};
  static struct {
    VENDOR_DEVICE_PATH vendor;
    EFI_DEVICE_PATH end;
  } path = {{{MEDIA_DEVICE_PATH, MEDIA_VENDOR_DP, {sizeof(VENDOR_DEVICE_PATH), 0}},
             {0x5568e427, 0x68fc, 0x4f3d, {0xac, 0x74, 0xca, 0x55, 0x52, 0x31, 0xcc, 0x68}}},
            {END_DEVICE_PATH_TYPE, END_ENTIRE_DEVICE_PATH_SUBTYPE, {sizeof(EFI_DEVICE_PATH), 0}}};
  static Initrd initrd = {.load = load_initrd};
  initrd.bytes = bytes, initrd.size = size;
  EFI_HANDLE handle = NULL;
  if (EFI_ERROR(services->InstallMultipleProtocolInterfaces(&handle, &device_path_guid, &path, &load_file2_guid, &initrd, NULL)))
    reboot("cannot pass the initrd to the kernel");
}

static void set_arguments(EFI_HANDLE kernel, const char* of_slot, SlotState state, const char* boot_id) {
  char *text = allocate(2 * sizeof(Variables)), *end = append(text, of_slot);
  end = append(end, state.slot == 'a' ? " ringlet.slot=a" : " ringlet.slot=b");
  if (*state.spare == 'y' && state.tries < '3') end = append(end, " ringlet.trial");
  end = append(append(end, " panic=5 ringlet.boot="), boot_id);
  EFI_LOADED_IMAGE* image = protocol_of(kernel, &loaded_image_guid);
  image->LoadOptionsSize = (end - text + 1) * sizeof(CHAR16);
  CHAR16* wide = image->LoadOptions = allocate(image->LoadOptionsSize);
  while (*text) *wide++ = *text++;
}

EFI_STATUS efi_main(EFI_HANDLE loader, EFI_SYSTEM_TABLE* table) {
  firmware = table, services = table->BootServices;
  services->SetWatchdogTimer(kWatchdogSeconds, 0x10000, 0, NULL);
  open_disk(loader);
  const SlotState before = read_state(), state = after_attempt(before);
  const char* boot_id = new_boot_id();
  write_state(state, boot_id);
  if (state.slot != before.slot) print("Ringlet: falling back to the other slot\r\n");
  print("Ringlet: slot "), print((char[]){state.slot, ',', ' ', state.tries, 0}), print(" tries left\r\n");

  const UINT32 slot = first_sector_of(state.slot);
  const Variables* sizes = read_variables(slot + kSizesSector);
  if (!sizes) reboot("this slot has no kernel");
  const UINTN root_sectors = hex_of(sizes, "root_sectors"), boot_sectors = hex_of(sizes, "boot_sectors");
  char* boot = read_sectors(slot + kSizesSector + kBlockSectors, boot_sectors);
  if (!boot) reboot("cannot read this slot's kernel");
  if (*state.spare == 'y' && *value_of(sizes, "root_crc")) {  // without a good spare, a corrupt slot is still worth a try
    verify(read_sectors(slot, root_sectors), root_sectors, hex_of(sizes, "root_crc"));
    verify(boot, boot_sectors, hex_of(sizes, "boot_crc"));
  }

  const UINTN kernel_bytes = (hex_of(sizes, "kernel_sectors") + kBlockSectors - 1) / kBlockSectors * kBlockSectors * kSector;
  EFI_HANDLE kernel = NULL;
  if (EFI_ERROR(services->LoadImage(FALSE, loader, NULL, boot, kernel_bytes, &kernel))) reboot("the UEFI firmware rejects this slot's kernel");
  offer_initrd(boot + kernel_bytes, hex_of(sizes, "initrd_bytes"));
  set_arguments(kernel, value_of(sizes, "arguments"), state, boot_id);
  print("Starting kernel\r\n");
  services->StartImage(kernel, NULL, NULL);
  reboot("the kernel did not start");
}
