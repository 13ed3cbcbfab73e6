using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The command <c>webetcd notify-test</c>, which lets members send a test message to their <c>--notify-url</c>.</summary>
internal static class NotifyTestCommand
{
    private const int NotDelivered = 1;

    /// <summary>Longer than a member waits for its receiver.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(20);

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors)
    {
        var options = NotifyTestOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        string? login = MemberRemote.WithPassword(options.Login);
        bool areAllAccepted = true;
        foreach (Uri endpoint in options.Members)
        {
            (bool isAccepted, string text) = await SendAsync(endpoint, options.Tls, login);
            await output.WriteLineAsync($"{UrlText.Of(endpoint)}: {text}");
            areAllAccepted &= isAccepted;
        }

        return areAllAccepted ? 0 : NotDelivered;
    }

    private static async Task<(bool IsAccepted, string Text)> SendAsync(Uri endpoint, ClientTls tls, string? login)
    {
        try
        {
            using var timeout = new CancellationTokenSource(AnswerTimeout);
            using var remote = new Remote(endpoint, tls);
            JsonElement result = await remote.SendTestAsync(login, timeout.Token);
            string answer = result.GetProperty("answer").GetString() is { Length: > 0 } text ? $" Its answer: {text}" : "";
            int status = result.GetProperty("status").GetInt32();
            return (true, $"{result.GetProperty("receiver")} has accepted the test message, with status {status}.{answer}");
        }
        catch (OperationCanceledException)
        {
            return (false, $"the member did not answer within {AnswerTimeout.TotalSeconds} s");
        }
        catch (Exception error)
            when (error is HttpRequestException or IOException or UnauthorizedAccessException or JsonException or CryptographicException)
        {
            // With a status, the member has explained the failure. A hint about its own certificate would mislead.
            return (false, error is HttpRequestException { StatusCode: not null } ? error.Message : TlsHints.Describe(error, endpoint));
        }
    }

    private sealed class Remote(Uri endpoint, ClientTls tls) : MemberRemote(endpoint, tls, "webetcd-notify-test")
    {
        /// <summary>Sends the password with the request, since a member without a quorum issues no token.</summary>
        public async Task<JsonElement> SendTestAsync(string? login, CancellationToken cancellation)
        {
            if (login is not null)
            {
                SendPassword(login);
            }

            using HttpResponseMessage response =
                await Http.PostAsync(new Uri($"{RestRoot}/notify-test", UriKind.Relative), null, cancellation);
            bool lacksRoute = response.StatusCode == HttpStatusCode.NotFound
                && (await response.Content.ReadAsStringAsync(cancellation)).Contains("\"no_such_path\"", StringComparison.Ordinal);
            return lacksRoute
                ? throw new HttpRequestException("This member's release sends no test messages. Upgrade it.", null, response.StatusCode)
                : await ReadJsonAsync(response, cancellation);
        }
    }
}

internal sealed class NotifyTestOptions() : ClientOptions<NotifyTestOptions>("notify-test", Usage, [])
{
    private const string Usage = """
        Usage: webetcd notify-test [flags]
        Makes each named member send a test message to its --notify-url, and prints the receiver's answer.
        With authentication, only root may do so.
        Exit codes: 0 all messages were accepted, 1 one was not, 2 bad arguments.
        """;

    public static NotifyTestOptions Parse(string[] args)
    {
        var options = new NotifyTestOptions();
        options.ReadClientArguments(args);
        return options;
    }
}
