using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Browser.Engines;

/// <summary>The engines besides Chromium. Playwright drives only its own builds of them, so the tests use WebDriver.</summary>
public enum Engine
{
    Firefox,
    WebKit,
}

/// <summary>A WebDriver server with a home directory of its own. <see cref="Dispose"/> ends its browser too.</summary>
internal sealed class DriverProcess : IDisposable
{
    private readonly TestDirectory _home = new();
    private readonly ConcurrentQueue<string?> _output = new();
    private readonly Process _process;

    private DriverProcess(string program, string[] arguments, JsonObject capabilities)
    {
        Capabilities = capabilities;
        _process = Process.Start(new ProcessStartInfo(program, [.. arguments, $"--port={Port}"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // Without the last variable, a released Firefox ignores services.settings.server.
            Environment = { ["HOME"] = _home.Root, ["TMPDIR"] = _home.Root, ["no_proxy"] = "*", ["MOZ_REMOTE_SETTINGS_DEVTOOLS"] = "1" },
        })!;
        _process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Port { get; } = LoopbackPorts.Free();

    public JsonObject Capabilities { get; }

    public bool HasExited => _process.HasExited;

    public string LastOutput => string.Join('\n', _output.TakeLast(10));

    /// <summary>Skips the test if a program is missing.</summary>
    public static DriverProcess Start(Engine engine) => engine == Engine.Firefox
        ? new(Find("geckodriver"), [$"--websocket-port={LoopbackPorts.Free()}"], new() { ["moz:firefoxOptions"] = FirefoxOptions() })
        : new(Find("xvfb-run"), ["--auto-servernum", "--server-args=-screen 0 1600x1200x24", Find("WebKitWebDriver")], []);

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit(Eventually.Deadline);
        _process.Dispose();
        _home.Dispose();
    }

    private static JsonObject FirefoxOptions() => new()
    {
        ["binary"] = Find("firefox-esr", "firefox"),
        ["args"] = new JsonArray("-headless"),

        // Firefox would otherwise call Mozilla's servers.
        ["prefs"] = new JsonObject
        {
            ["network.captive-portal-service.enabled"] = false,
            ["network.connectivity-service.enabled"] = false,
            ["network.dns.disabled"] = true,
            ["network.proxy.type"] = 0,
            ["services.settings.server"] = "data:,#remote-settings-dummy/v1",
        },
    };

    private static string Find(params string[] names)
    {
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        string? file = names.SelectMany(name => folders.Select(folder => Path.Combine(folder, name))).FirstOrDefault(File.Exists);
        Assert.SkipWhen(file is null, $"needs {names[0]} on the PATH; tests/README.md names its package");
        return file;
    }
}
