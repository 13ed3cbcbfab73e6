using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace WebEtcd.Bench.Disks;

/// <summary>
/// A seccomp filter that suspends each <c>fsync</c> and <c>fdatasync</c> until <see cref="Resume"/> is called; see seccomp_unotify(2).
/// It needs no privileges. A preloaded library would not reach etcd, because Go calls the kernel directly.
/// </summary>
internal sealed unsafe partial class SyncListener : IDisposable
{
    private const int SetNoNewPrivileges = 38;
    private const int SetModeFilter = 1;
    private const int NewListenerFlag = 1 << 3;
    private const int IgnoreSignalsFlag = 1 << 5;
    private const uint ReceiveRequest = 0xC050_2100;
    private const uint SendRequest = 0xC018_2101;
    private const int NotificationBytes = 80;
    private const uint ContinueFlag = 1;
    private const short PollIn = 0x01;
    private const short PollHangUp = 0x10;
    private const int NoSuchEntry = 2;
    private const int Interrupted = 4;

    private readonly SafeFileHandle _handle;

    private SyncListener(nint descriptor) => _handle = new SafeFileHandle(descriptor, ownsHandle: true);

    /// <summary>Whether <see cref="Receive"/> has found that the last thread with the filter has ended.</summary>
    public bool IsUnused { get; private set; }

    private int Descriptor => (int)_handle.DangerousGetHandle();

    /// <summary>Puts the filter on the calling thread for ever. Processes and threads that it starts inherit the filter.</summary>
    /// <exception cref="IOException">This system cannot do it.</exception>
    public static SyncListener FilterThisThread()
    {
        Version kernel = Environment.OSVersion.Version;
        bool hasListeners = OperatingSystem.IsLinux() && kernel >= new Version(5, 9);
        (int seccomp, uint fsync, uint fdatasync) = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 when hasListeners => (317, 74u, 75u),
            Architecture.Arm64 when hasListeners => (277, 82u, 83u),
            var other => throw new IOException(
                $"cannot delay syncs: that needs Linux 5.9 or later on x86-64 or Arm64, not {RuntimeInformation.OSDescription} ({kernel}) on {other}"),
        };
        ReadOnlySpan<Instruction> filter =
        [
            Instruction.LoadCallNumber,
            Instruction.SkipNextUnless(fsync), Instruction.Notify,
            Instruction.SkipNextUnless(fdatasync), Instruction.Notify,
            Instruction.Allow,
        ];

        // On older kernels, a signal to the syncing thread begins its delay again.
        int flags = kernel >= new Version(5, 19) ? NewListenerFlag | IgnoreSignalsFlag : NewListenerFlag;
        fixed (Instruction* first = filter)
        {
            var program = new FilterProgram((ushort)filter.Length, (nint)first);
            nint descriptor = Prctl(SetNoNewPrivileges, 1, 0, 0, 0) == 0 ? Syscall(seccomp, SetModeFilter, flags, &program) : -1;
            return descriptor >= 0 ? new SyncListener(descriptor) : throw new IOException(
                $"cannot delay syncs: the kernel refuses a seccomp listener ({Marshal.GetLastPInvokeErrorMessage()}), as in some containers and emulators");
        }
    }

    /// <summary>Returns the ID of the next suspended sync, or null after <paramref name="timeout"/> at the latest.</summary>
    public ulong? Receive(TimeSpan timeout)
    {
        (long seconds, long ticks) = Math.DivRem(Math.Max(0, timeout.Ticks), TimeSpan.TicksPerSecond);
        var wait = new TimeSpec(seconds, ticks * TimeSpan.NanosecondsPerTick);
        var poll = new PollEntry(Descriptor, PollIn, 0);
        if (!HasSucceeded(Poll(&poll, 1, &wait, 0)))
        {
            return null;
        }
        IsUnused = (poll.Happened & PollHangUp) != 0;

        // The kernel demands zeroed memory. The ID is the first field.
        ulong* notification = stackalloc ulong[NotificationBytes / sizeof(ulong)];
        NativeMemory.Clear(notification, NotificationBytes);
        return (poll.Happened & PollIn) != 0 && HasSucceeded(Ioctl(Descriptor, ReceiveRequest, notification)) ? notification[0] : null;
    }

    /// <summary>Lets the real sync run. Does nothing if its process was killed meanwhile.</summary>
    public void Resume(ulong sync)
    {
        var response = new Response(sync, 0, 0, ContinueFlag);
        bool isInterrupted;
        do
        {
            isInterrupted = !HasSucceeded(Ioctl(Descriptor, SendRequest, &response)) && Marshal.GetLastPInvokeError() == Interrupted;
        }
        while (isInterrupted);
    }

    /// <summary>All syncs under the filter fail afterwards.</summary>
    public void Dispose() => _handle.Dispose();

    private static bool HasSucceeded(int result) => result < 0 && Marshal.GetLastPInvokeError() is not (NoSuchEntry or Interrupted)
        ? throw new IOException($"the seccomp listener that delays syncs has failed: {Marshal.GetLastPInvokeErrorMessage()}")
        : result >= 0;

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true)]
    private static partial int Prctl(int option, nint second, nint third, nint fourth, nint fifth);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint Syscall(nint number, nint operation, nint flags, FilterProgram* program);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(int descriptor, nuint request, void* argument);

    [LibraryImport("libc", EntryPoint = "ppoll", SetLastError = true)]
    private static partial int Poll(PollEntry* entries, nuint count, TimeSpec* timeout, nint signalMask);

    // These have the layouts of sock_filter, sock_fprog, seccomp_notif_resp, pollfd and timespec.
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand)
    {
        public static Instruction LoadCallNumber => new(0x20, 0, 0, 0);

        public static Instruction Notify => new(0x06, 0, 0, 0x7FC0_0000);

        public static Instruction Allow => new(0x06, 0, 0, 0x7FFF_0000);

        public static Instruction SkipNextUnless(uint callNumber) => new(0x15, 0, 1, callNumber);
    }

    private readonly record struct FilterProgram(ushort Length, nint Instructions);

    private readonly record struct Response(ulong Id, long Value, int Error, uint Flags);

    private readonly record struct PollEntry(int Descriptor, short Wanted, short Happened);

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
