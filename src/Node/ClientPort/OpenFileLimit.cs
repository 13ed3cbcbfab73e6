using System.Globalization;
using System.Runtime.InteropServices;
using WebEtcd.Shared.Findings;

namespace WebEtcd.Node.ClientPort;

/// <summary>The limit of open files of this process, which includes connections.</summary>
internal static partial class OpenFileLimit
{
    private const string LimitsFile = "/proc/self/limits";
    private const string Name = "Max open files";

    /// <summary>RLIMIT_NOFILE of Linux.</summary>
    internal const int Resource = 7;

    /// <summary>The maximum number of open files; null if there is no limit, or if it is unknown.</summary>
    public static int? Current => File.Exists(LimitsFile) ? ParseLimit(File.ReadAllLines(LimitsFile)) : null;

    /// <summary>
    /// Raises the soft limit to the hard one, as Go and the .NET runtime do at their start. Native code does not, and containers begin
    /// with a soft limit of 1,024. If the system refuses, the node works with the old limit and logs it.
    /// </summary>
    public static void Raise()
    {
        if (OperatingSystem.IsLinux() && GetLimits(Resource, out Limits limits) == 0 && limits.Soft < limits.Hard)
        {
            _ = SetLimits(Resource, limits with { Soft = limits.Hard });
        }
    }

    /// <summary>Returns the soft limit, which is the first number in the line about open files.</summary>
    internal static int? ParseLimit(IEnumerable<string> lines)
    {
        string? line = lines.FirstOrDefault(static line => line.StartsWith(Name, StringComparison.Ordinal));
        string? value = line?[Name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long limit) && limit < int.MaxValue ? (int)limit : null;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    internal static partial int GetLimits(int resource, out Limits limits);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    internal static partial int SetLimits(int resource, in Limits limits);

    [StructLayout(LayoutKind.Sequential)]
    internal readonly record struct Limits(nuint Soft, nuint Hard);
}

/// <summary>Advises to raise a low limit of open files.</summary>
internal sealed class FileLimitFindings(int? limit) : IFindingSource
{
    private const int LowLimit = 4096;

    public IEnumerable<Finding> FindProblems() => limit is not < LowLimit
        ? []
        :
        [
            new Finding(
                FindingLevel.Advice,
                FindingCodes.OpenFileLimitLow,
                "The limit for open files is low",
                string.Create(CultureInfo.InvariantCulture, $"This node can open {limit} files. Each client connection counts as one, and so does each file of the store."),
                "Run ulimit -n 65536 before you start the node, or set LimitNOFILE=65536 in its systemd unit."),
        ];
}
