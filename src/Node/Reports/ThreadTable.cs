using System.Globalization;
using static System.FormattableString;

namespace WebEtcd.Node.Reports;

/// <summary>The threads of this process, as Linux reports them. Reading does not pause them.</summary>
internal static class ThreadTable
{
    private const string Tasks = "/proc/self/task";
    private const int MaxRows = 200;

    /// <summary>The unit of CPU times in /proc, which does not depend on the kernel's timer.</summary>
    private const double TicksPerSecond = 100;

    /// <summary>Threads that wait for a disk come first, then those that run, then the others by CPU time.</summary>
    public static IReadOnlyList<string> Read()
    {
        if (!OperatingSystem.IsLinux())
        {
            return ["not known on this operating system"];
        }

        ThreadRow[] threads =
        [
            .. Directory.GetDirectories(Tasks)
                .Select(folder => Parse(ReadFile(folder, "stat"), ReadFile(folder, "wchan")))
                .OfType<ThreadRow>()
                .OrderBy(thread => thread.State switch { 'D' => 0, 'R' => 1, _ => 2 })
                .ThenByDescending(thread => thread.CpuSeconds),
        ];
        List<string> lines = [$"{"ID",-8} {"name",-15} {"state",-9} {"CPU s",9} waits in", .. threads.Take(MaxRows).Select(Format)];
        if (threads.Length > MaxRows)
        {
            lines.Add(Invariant($"and {threads.Length - MaxRows} more threads"));
        }

        return lines;
    }

    /// <summary>Returns null for a thread that has ended.</summary>
    /// <param name="stat">See proc_pid_stat(5). The name is in parentheses, and may contain them.</param>
    /// <param name="waitChannel">The kernel function in which the thread sleeps; 0 if it runs or the kernel does not say.</param>
    internal static ThreadRow? Parse(string stat, string waitChannel)
    {
        int nameStart = stat.IndexOf('(', StringComparison.Ordinal);
        int nameEnd = stat.LastIndexOf(')');
        string[] fields = stat[(nameEnd + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (nameStart < 0 || nameEnd < nameStart || fields.Length < 13)
        {
            return null;
        }

        long ticks = long.Parse(fields[11], CultureInfo.InvariantCulture) + long.Parse(fields[12], CultureInfo.InvariantCulture);
        string name = stat[(nameStart + 1)..nameEnd];
        return new ThreadRow(stat[..nameStart].Trim(), name, fields[0][0], ticks / TicksPerSecond, waitChannel is "" or "0" ? "-" : waitChannel);
    }

    private static string Format(ThreadRow thread)
    {
        string state = thread.State switch
        {
            'R' => "running",
            'S' => "sleeping",
            'D' => "disk wait",
            _ => thread.State.ToString(),
        };
        return Invariant($"{thread.Id,-8} {thread.Name,-15} {state,-9} {thread.CpuSeconds,9:0.00} {thread.WaitChannel}");
    }

    private static string ReadFile(string folder, string name)
    {
        try
        {
            return File.ReadAllText(Path.Combine(folder, name)).Trim();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}

internal sealed record ThreadRow(string Id, string Name, char State, double CpuSeconds, string WaitChannel);
