using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The command <c>webetcd doctor</c>, which lists the problems of a cluster. Exit codes: 0 no problems, 1 problems, 2 bad arguments.</summary>
internal static class DoctorCommand
{
    private const int HasProblems = 1;
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors)
    {
        var options = DoctorOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        // Asks the user for the password once for all members, before the timeout of the first request starts.
        string? login = MemberRemote.WithPassword(options.Login);
        bool isHealthy = true;
        var clusters = new List<(string Id, string Address)>();
        foreach (Uri endpoint in options.Members)
        {
            isHealthy &= await PrintFindingsAsync(endpoint, options, login, clusters, output);
        }

        string[] groups = [.. clusters.GroupBy(cluster => cluster.Id, cluster => cluster.Address).Select(group => $"{group.Key}: {string.Join(", ", group)}")];
        if (groups.Length > 1)
        {
            isHealthy = false;
            await output.WriteLineAsync($"The endpoints belong to different clusters ({string.Join("; ", groups)}).");
            await output.WriteLineAsync("  What to do: if they are meant to be one cluster, stop the members that have the wrong data, and add them again as empty members.");
        }

        return isHealthy ? 0 : HasProblems;
    }

    /// <summary>Prints the findings of one member. Returns false if a finding is a warning or an error, or if the member does not answer.</summary>
    /// <param name="clusters">Gets the member's cluster, if the member names it.</param>
    private static async Task<bool> PrintFindingsAsync(
        Uri endpoint, DoctorOptions options, string? login, List<(string Id, string Address)> clusters, TextWriter output)
    {
        string address = UrlText.Of(endpoint);
        try
        {
            using var timeout = new CancellationTokenSource(AnswerTimeout);
            using var remote = new DoctorRemote(endpoint, options);
            JsonElement answer = await remote.ReadFindingsAsync(login, timeout.Token);
            bool isHealthy = await PrintAnswerAsync(address, answer, output);
            if (answer.TryGetProperty("cluster_id", out JsonElement cluster))
            {
                clusters.Add((cluster.ToString(), address));
            }

            if (options.BundleFile is { } file && endpoint == options.Members[0])
            {
                await remote.SaveBundleAsync(file, timeout.Token);
                await output.WriteLineAsync($"{file} holds findings, cluster, settings, log and metrics of {address}.");
            }

            return isHealthy;
        }
        catch (Exception error) when (error is HttpRequestException or IOException or UnauthorizedAccessException or OperationCanceledException or JsonException or CryptographicException)
        {
            string cause = error is OperationCanceledException
                ? $"it did not answer within {AnswerTimeout.TotalSeconds} s"
                : options.Tls.Describe(error, endpoint);
            await output.WriteLineAsync($"{address}: {cause}");
            if (error is HttpRequestException { StatusCode: null } or OperationCanceledException or JsonException)
            {
                await output.WriteLineAsync("  What to do: check that the node runs, that the address is one of its --listen-client-urls, and that no firewall is between.");
            }

            return false;
        }
    }

    private static async Task<bool> PrintAnswerAsync(string address, JsonElement answer, TextWriter output)
    {
        JsonElement[] findings = [.. answer.GetProperty("findings").EnumerateArray()];
        await output.WriteLineAsync($"{answer.GetProperty("member").GetString()} ({address}): {(findings.Length == 0 ? "nothing is wrong" : $"{findings.Length} {(findings.Length == 1 ? "finding" : "findings")}")}");
        if (answer.TryGetProperty("continuous_backup", out JsonElement backup))
        {
            await output.WriteLineAsync($"  Continuous backup: {backup.GetString()}");
        }

        foreach (JsonElement finding in findings)
        {
            await output.WriteLineAsync();
            await output.WriteLineAsync($"  {finding.GetProperty("level").GetString()}: {finding.GetProperty("title").GetString()}");
            await output.WriteLineAsync($"    {finding.GetProperty("cause").GetString()}");
            await output.WriteLineAsync($"    What to do: {finding.GetProperty("next_step").GetString()?.ReplaceLineEndings(output.NewLine + "      ")}");
            if (finding.TryGetProperty("command", out JsonElement command))
            {
                await output.WriteLineAsync($"      {command.GetString()}");
            }
        }

        return findings.All(finding => finding.GetProperty("level").GetString() == "advice");
    }
}

/// <summary>Reads the findings and the support bundle of a member.</summary>
internal sealed class DoctorRemote(Uri endpoint, DoctorOptions options) : MemberRemote(endpoint, options.Tls, "webetcd-doctor")
{
    /// <summary>Sends the password with the request, since a member without a quorum issues no token.</summary>
    /// <param name="login">Name and password, separated by a colon. It also holds for later requests.</param>
    public async Task<JsonElement> ReadFindingsAsync(string? login, CancellationToken cancellation)
    {
        if (login is not null)
        {
            SendPassword(login);
        }

        using HttpResponseMessage response = await Http.GetAsync(new Uri($"{RestRoot}/findings", UriKind.Relative), cancellation);
        if (login is not null && response.StatusCode == HttpStatusCode.Unauthorized
            && !(await response.Content.ReadAsStringAsync(cancellation)).Contains("\"bad_password\"", StringComparison.Ordinal))
        {
            // Early releases accept only tokens.
            Http.DefaultRequestHeaders.Authorization = null;
            await SignInAsync(login, cancellation);
            return await ReadFindingsAsync(login: null, cancellation);
        }

        return await ReadJsonAsync(response, cancellation);
    }

    /// <exception cref="IOException">The file cannot be written.</exception>
    public async Task SaveBundleAsync(string file, CancellationToken cancellation)
    {
        using HttpResponseMessage response = await Http.GetAsync(new Uri($"{RestRoot}/support", UriKind.Relative), cancellation);
        if (!response.IsSuccessStatusCode)
        {
            await ReadJsonAsync(response, cancellation);
        }

        await using FileStream output = File.Create(file);
        await response.Content.CopyToAsync(output, cancellation);
    }
}

internal sealed class DoctorOptions() : ClientOptions<DoctorOptions>("doctor", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd doctor [flags]
        Lists the problems that members find in the cluster and in themselves, and how to solve them.
        Exit codes: 0 no problems, 1 problems, 2 bad arguments.
        """;

    private static readonly Flag<DoctorOptions>[] Flags =
    [
        new("bundle", "", "Also write a zip file for support: findings, cluster, settings, log and metrics of the first member,\n    without keys, values or secrets. With authentication, only root may do so.", (o, v) => o.BundleFile = FlagText.RequireText(v)),
    ];

    public string? BundleFile { get; private set; }

    public static DoctorOptions Parse(string[] args)
    {
        var options = new DoctorOptions();
        options.ReadClientArguments(args);
        return options;
    }
}
