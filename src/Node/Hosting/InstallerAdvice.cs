namespace WebEtcd.Node.Hosting;

/// <summary>
/// A text of the installer, from the variable WEBETCD_ADVICE, for a process that waits or cannot start. The node's own messages name flags
/// and directories. The Helm chart adds the commands that do the same for a pod without a shell.
/// </summary>
internal static class InstallerAdvice
{
    private static readonly string? s_text = Environment.GetEnvironmentVariable("WEBETCD_ADVICE");

    public static string AppendTo(string nextStep) => string.IsNullOrWhiteSpace(s_text) ? nextStep : $"{nextStep} {s_text}";

    /// <summary>Follows the lines that say why the process ends.</summary>
    public static Task PrintAsync() => string.IsNullOrWhiteSpace(s_text) ? Task.CompletedTask : LogReaders.OfProcess.PrintErrorAsync(s_text);
}
