using System.Diagnostics;
using System.Net;
using System.Text;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Consoles;

/// <summary>A running <c>webetcd console</c>. <see cref="Dispose"/> kills it.</summary>
internal sealed class ConsoleProcess : IDisposable
{
    private readonly Process _process;
    private readonly Task<string> _remarks;

    private ConsoleProcess(Process process)
    {
        _process = process;
        _remarks = process.StandardError.ReadToEndAsync();
    }

    /// <summary>The printed address, with the secret.</summary>
    public Uri Address { get; private set; } = null!;

    public int ProcessId => _process.Id;

    /// <summary>A client that keeps cookies.</summary>
    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <param name="tempDirectory">Created if it is missing.</param>
    /// <param name="input">The standard input.</param>
    public static ConsoleProcess Launch(string tempDirectory, string[] arguments, Dictionary<string, string>? variables = null, string input = "")
    {
        Directory.CreateDirectory(tempDirectory);
        var program = ServerProgram.WebEtcd();
        var start = new ProcessStartInfo(program.File, [.. program.FirstArguments, "console", "--temp-dir", tempDirectory, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(false),
        };
        foreach (string name in start.Environment.Keys.Where(name => name.StartsWith("ETCD", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(name);
        }

        foreach ((string name, string value) in variables ?? [])
        {
            start.Environment[name] = value;
        }

        Process process = Process.Start(start)!;
        process.StandardInput.Write(input);
        process.StandardInput.Close();
        return new ConsoleProcess(process);
    }

    /// <summary>Waits for the address, and opens it with <see cref="Http"/>.</summary>
    public async Task OpenAsync()
    {
        string? line = await _process.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Deadline);
        if (line is null)
        {
            Assert.Fail(await _remarks);
        }

        Address = new Uri(line);
        using HttpResponseMessage response = await Http.GetAsync(Address);
        Assert.Equal((HttpStatusCode.OK, AddressOf("/ui")), (response.StatusCode, response.RequestMessage!.RequestUri));
    }

    /// <summary>Returns the address of a path below the console's random one.</summary>
    public Uri AddressOf(string path) => new(Address, "." + path);

    /// <summary>Returns a page as the server renders it first.</summary>
    public async Task<string> ReadAsync(string path) => WebUtility.HtmlDecode(await Http.GetStringAsync(AddressOf(path)));

    public Task WaitForTextAsync(string path, string text) =>
        Eventually.TrueAsync($"'{text}' on {path}", async () => (await ReadAsync(path)).Contains(text, StringComparison.Ordinal));

    /// <param name="signal">Such as TERM.</param>
    public async Task<CommandRun> StopAsync(string signal)
    {
        await CommandRun.OfAsync("kill", [$"-{signal}", $"{ProcessId}"]);
        return await WaitForEndAsync();
    }

    public async Task<CommandRun> WaitForEndAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Eventually.Deadline);
        return new CommandRun(_process.ExitCode, await _process.StandardOutput.ReadToEndAsync(), await _remarks);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Http.Dispose();
    }
}
