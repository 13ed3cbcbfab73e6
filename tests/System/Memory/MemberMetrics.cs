using System.Globalization;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Reads the metrics of a member.</summary>
internal static class MemberMetrics
{
    /// <summary>Fails if a share has lost bytes for ever.</summary>
    public static async Task UntilReleasedAsync(ClusterMember member)
    {
        foreach (string share in (string[])["requests", "writes", "peers", "responses", "events", "work"])
        {
            await UntilAsync(member, Used(share), bytes => bytes == 0);
        }
    }

    public static string Used(string share) => $"webetcd_memory_share_used_bytes{{share=\"{share}\"}}";

    public static Task UntilAsync(ClusterMember member, string name, Func<double, bool> holds) =>
        Eventually.TrueAsync($"the expected value of {name}", async () => holds(await ReadAsync(member, name)));

    /// <summary>The sum of all samples whose name and labels begin with the text.</summary>
    public static Task<double> ReadAsync(ClusterMember member, string name) => ReadAsync(member.Process.Http, name);

    public static async Task<double> ReadAsync(HttpClient http, string name)
    {
        string page = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative), TestContext.Current.CancellationToken);
        Assert.Contains(name.Split('{')[0], page, StringComparison.Ordinal);
        return Regex.Matches(page, $@"^{Regex.Escape(name)}\S* (\S+)$", RegexOptions.Multiline)
            .Sum(sample => double.Parse(sample.Groups[1].Value, CultureInfo.InvariantCulture));
    }
}
