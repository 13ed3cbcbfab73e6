using System.Text.RegularExpressions;

namespace WebEtcd.Node.Tests.Restores;

internal static partial class PrintedCommand
{
    /// <summary>The arguments after <c>webetcd snapshot</c> of the only restore that a text prints.</summary>
    public static string[] RestoreIn(string text) =>
        [.. Word().Matches(Assert.Single(Restore().Matches(text)).Value).Select(word => word.Value.Trim('\''))];

    [GeneratedRegex(@"(?<=webetcd snapshot )restore [^\r\n]*")]
    private static partial Regex Restore();

    [GeneratedRegex("'[^']*'|[^ ]+")]
    private static partial Regex Word();
}
