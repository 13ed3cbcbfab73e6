using System.Diagnostics;
using System.Runtime.InteropServices;

namespace WebEtcd.Bench.Measuring;

/// <summary>Reads the CPU time of another process. On Linux, the runtime counts it in steps of 10 ms, too coarse for one request.</summary>
internal static partial class CpuClock
{
    public static double SecondsOf(Process process)
    {
        if (OperatingSystem.IsLinux() && GetClockOf(process.Id, out int clock) == 0 && GetTime(clock, out ClockTime time) == 0)
        {
            return time.Seconds + (time.Nanoseconds / 1e9);
        }
        process.Refresh();
        return process.TotalProcessorTime.TotalSeconds;
    }

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetClockOf(int processId, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out ClockTime time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ClockTime(nint Seconds, nint Nanoseconds);
}
