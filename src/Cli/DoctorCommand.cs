using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The command <c>webetcd doctor</c>, which lists the problems of a cluster. Exit codes: 0 no problems, 1 problems, 2 bad arguments.</summary>
internal static class DoctorCommand
{
    private const int HasProblems = 1;
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors, LocalCopyReader? readLocal = null)
    {
        var options = DoctorOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        // Asks the user for the password once for all members, before the timeout of the first request starts.
        string? login = MemberRemote.WithPassword(options.Login);
        if (options.Copies.NamesFiles && !options.HasEndpoints)
        {
            return await new CopyComparison([], options.Tls, login, options.Copies, readLocal).RunAsync(output) ? 0 : HasProblems;
        }

        bool isHealthy = true;
        var answers = new List<DoctorAnswer>();
        foreach (Uri endpoint in options.Members)
        {
            isHealthy &= await PrintFindingsAsync(endpoint, options, login, answers, output);
        }

        (DoctorAnswer[] complete, Check endpoints) = await JudgeTogetherAsync(answers, options, login);
        if (endpoints.Result == CheckResult.Bad)
        {
            // After a restart or an election, the members of one cluster disagree for a moment.
            await Task.Delay(SettlingTime);
            (complete, endpoints) = await JudgeTogetherAsync(answers, options, login);
        }

        await DoctorSummary.PrintAsync(complete, options.Members.Count > 1 ? endpoints : null, output);
        isHealthy &= await new CopyComparison(options.Members, options.Tls, login, options.Copies, readLocal).RunAsync(output);
        return isHealthy && endpoints.Result != CheckResult.Bad ? 0 : HasProblems;
    }

    /// <summary>Asks all members that have answered for their clusters, at the same time.</summary>
    private static async Task<(DoctorAnswer[] Answers, Check Endpoints)> JudgeTogetherAsync(
        List<DoctorAnswer> answers, DoctorOptions options, string? login)
    {
        DoctorAnswer[] complete = await Task.WhenAll(answers.Select(answer => AddClusterAsync(answer, options, login)));
        string[] silent = [.. options.Members.Except(answers.Select(answer => answer.Endpoint)).Select(endpoint => UrlText.Of(endpoint))];
        return (complete, EndpointCheck.Of([.. complete.Select(answer => answer.Report)], silent));
    }

    private static async Task<DoctorAnswer> AddClusterAsync(DoctorAnswer answer, DoctorOptions options, string? login)
    {
        try
        {
            using var timeout = new CancellationTokenSource(AnswerTimeout);
            using var remote = new DoctorRemote(answer.Endpoint, options);
            return answer with { Cluster = await remote.ReadAsync("cluster", login, timeout.Token) };
        }
        catch (Exception error) when (IsFailure(error))
        {
            // Early releases lack this route. The summary says what is not known then.
            return answer;
        }
    }

    private static bool IsFailure(Exception error) =>
        error is HttpRequestException or IOException or UnauthorizedAccessException or OperationCanceledException
            or JsonException or CryptographicException;

    /// <summary>Prints the findings of one member. Returns false if a finding is a warning or an error, or if the member does not answer.</summary>
    /// <param name="answers">Gets the member's answer.</param>
    private static async Task<bool> PrintFindingsAsync(
        Uri endpoint, DoctorOptions options, string? login, List<DoctorAnswer> answers, TextWriter output)
    {
        string address = UrlText.Of(endpoint);
        try
        {
            using var timeout = new CancellationTokenSource(AnswerTimeout);
            using var remote = new DoctorRemote(endpoint, options);
            JsonElement answer = await remote.ReadAsync("findings", login, timeout.Token);
            bool isHealthy = await PrintAnswerAsync(address, answer, output);
            answers.Add(new DoctorAnswer(endpoint, answer));
            if (options.BundleFile is { } file && endpoint == options.Members[0])
            {
                await remote.SaveBundleAsync(file, timeout.Token);
                await output.WriteLineAsync($"{file} holds findings, cluster, settings, log and metrics of {address}.");
            }

            return isHealthy;
        }
        catch (Exception error) when (IsFailure(error))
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
        await output.WriteLineAsync($"{answer.GetProperty("member").GetString()} ({address}): {(findings.Length == 0 ? "no findings" : $"{findings.Length} {(findings.Length == 1 ? "finding" : "findings")}")}");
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

/// <summary>Reads the findings, the cluster and the support bundle of a member.</summary>
internal sealed class DoctorRemote(Uri endpoint, DoctorOptions options) : MemberRemote(endpoint, options.Tls, "webetcd-doctor")
{
    /// <summary>Sends the password with the request, since a member without a quorum issues no token.</summary>
    /// <param name="login">Name and password, separated by a colon. It also holds for later requests.</param>
    public async Task<JsonElement> ReadAsync(string route, string? login, CancellationToken cancellation)
    {
        if (login is not null)
        {
            SendPassword(login);
        }

        using HttpResponseMessage response = await Http.GetAsync(new Uri($"{RestRoot}/{route}", UriKind.Relative), cancellation);
        if (login is not null && response.StatusCode == HttpStatusCode.Unauthorized
            && !(await response.Content.ReadAsStringAsync(cancellation)).Contains("\"bad_password\"", StringComparison.Ordinal))
        {
            // Early releases accept only tokens.
            Http.DefaultRequestHeaders.Authorization = null;
            await SignInAsync(login, cancellation);
            return await ReadAsync(route, login: null, cancellation);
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
        Ends with what was checked and what could not be. Several endpoints must form one cluster.
        After a disaster, it also finds the newest copy of the data, and prints how to recover from it.
        Exit codes: 0 no problems, 1 problems, 2 bad arguments.
        """;

    private static readonly Flag<DoctorOptions>[] Flags =
    [
        new("bundle", "", "Also write a zip file for support: findings, cluster, settings, log and metrics of the first member,\n    without keys, values or secrets. With authentication, only root may do so.", (o, v) => o.BundleFile = FlagText.RequireText(v)),
        .. CopyFlags.Of<DoctorOptions>(o => o.Copies),
    ];

    public CopyFlags Copies { get; } = new();

    public string? BundleFile { get; private set; }

    public static DoctorOptions Parse(string[] args)
    {
        var options = new DoctorOptions();
        options.ReadClientArguments(args);
        return options;
    }
}
