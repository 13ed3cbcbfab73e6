using System.Text.Json.Nodes;
using Microsoft.Playwright;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Browser.Browsing;

/// <summary>Copies the curl commands of a page, and runs them in a shell.</summary>
/// <param name="password">The answer when curl asks for a password.</param>
/// <param name="flags">What the dialog tells the user to add, quoted for the shell.</param>
internal sealed class CurlDialog(IPage page, string password, string flags)
{
    /// <summary>The whole text of the dialog that was opened last.</summary>
    public string Text { get; private set; } = "";

    /// <summary>Returns the command as it is on the clipboard; null if the dialog has no such command.</summary>
    public async Task<string?> CopyAsync(string subject)
    {
        await page.Context.GrantPermissionsAsync(["clipboard-read", "clipboard-write"]);
        await page.GetByRole(AriaRole.Button, new() { Name = "curl", Exact = true }).ClickAsync();
        ILocator dialog = page.Locator("dialog[open]");
        Text = await dialog.InnerTextAsync();
        ILocator copy = dialog.GetByRole(AriaRole.Button, new() { Name = $"Copy the {subject} line" });
        string? command = null;
        if (await copy.CountAsync() > 0)
        {
            await copy.ClickAsync();
            await Assertions.Expect(copy).ToHaveAttributeAsync("data-copied", "copied");
            command = await page.EvaluateAsync<string>("navigator.clipboard.readText()");
            Assert.DoesNotContain(password, command, StringComparison.Ordinal);
        }

        await dialog.GetByRole(AriaRole.Button, new() { Name = "Close" }).ClickAsync();
        await Assertions.Expect(page.Locator("dialog.dialog")).ToHaveCountAsync(0);

        // A list pauses under the pointer.
        await page.Mouse.MoveAsync(0, 0);
        return command;
    }

    public async Task<JsonNode> RunAsync(string subject)
    {
        CommandRun run = await CommandRun.OfAsync("setsid", await ShellAsync(subject, "--fail-with-body"), password + "\n");
        Assert.True(run.ExitCode == 0, run.Output + run.Errors);
        return JsonNode.Parse(run.Output)!;
    }

    /// <summary>Runs a stream, causes events as soon as it is open, and returns the first ones.</summary>
    public async Task<JsonNode[]> FollowAsync(string subject, int count, Func<Task> cause)
    {
        using TestDirectory directory = new();
        string file = directory["events"];
        string[] shell = await ShellAsync(subject, $"--max-time 120 > '{file}' & echo $! > '{file}.pid'; wait");
        shell[^1] = "exec 3<&0; <&3 " + shell[^1];
        Task<CommandRun> run = CommandRun.OfAsync("setsid", shell, password + "\n", TimeSpan.FromSeconds(150));
        try
        {
            await Eventually.PrintedAsync("id:", Read);
            await cause();
            await Eventually.TrueAsync($"{count} events", () => Task.FromResult(Events().Length >= count));
            return [.. Events().Select(line => JsonNode.Parse(line["data:".Length..])!)];
        }
        finally
        {
            await CommandRun.OfAsync("bash", ["-c", $"kill $(cat '{file}.pid')"]);
            await run;
        }

        string Read() => File.Exists(file) ? File.ReadAllText(file) : "";

        string[] Events() => [.. Read().Split('\n').SkipLast(1).Where(line => line.StartsWith("data:", StringComparison.Ordinal))];
    }

    /// <summary>Without a terminal, curl asks for the password on standard input.</summary>
    private async Task<string[]> ShellAsync(string subject, string end)
    {
        string? command = await CopyAsync(subject);
        Assert.True(command is not null, $"no {subject} in: {Text}");
        return ["--wait", "env", "no_proxy=*", "bash", "-c", $"{command} {flags} {end}"];
    }
}
