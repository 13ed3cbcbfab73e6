using System.Collections;
using WebEtcd.Cli.Playground;
using WebEtcd.Dashboard;
using WebEtcd.Http2;
using WebEtcd.Logic.Values;
using WebEtcd.Logic.Work;
using WebEtcd.Node.Api;
using WebEtcd.Node.Api.Hubs;
using WebEtcd.Node.ClientPort;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Memory;
using WebEtcd.Node.Options;
using WebEtcd.Node.Playground;
using WebEtcd.Node.Reports;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Shared.Memory;
using WebEtcd.Storage;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// The server: reads the options, builds the web host, runs it until a signal stops it, and returns the exit code: 0 stopped, 1 failed, 2 bad options.
/// <para>
/// The order of a start: the data directory is opened while the host is built from <see cref="ServerServices"/>;
/// <see cref="NodeServices"/> creates the node (<see cref="NodeRuntime"/>); the hosted services start, among them <see cref="HostedNode"/>,
/// which starts the node's threads and waits until the log is applied and the member announced; then the client port opens.
/// <see cref="StopOrder"/> has the order of a stop.
/// </para>
/// </summary>
internal static partial class ServerProgram
{
    private const int Failed = 1;
    private const int BadOptions = 2;
    private const int MaxNamedFiles = 5;

    /// <param name="convertAsync">Converts a data directory of another format before it is opened, and returns a line for the log or null.</param>
    public static async Task<int> RunAsync(string[] args, StopSignals signals, Func<NodeOptions, Task<string?>> convertAsync)
    {
        Dictionary<string, string?> variables = EnvironmentVariables();
        if (!SettingsFile.TryRead(AppContext.BaseDirectory, out IReadOnlyDictionary<string, string?>? settings, out string? mistake))
        {
            await Console.Error.WriteLineAsync($"webetcd: {mistake}");
            return PrintHelpOrVersion(NodeOptionsParser.Parse(args, variables)) ? 0 : BadOptions;
        }

        NodeOptionsResult parsed = NodeOptionsParser.Parse(args, variables, settings);
        if (PrintHelpOrVersion(parsed))
        {
            return 0;
        }

        IReadOnlyList<string> errors = parsed.Errors;
        if (parsed.Options is { } options)
        {
            string? imageRoot = variables.ContainsKey(UnusedEtcdData.ImageVariable) ? "/" : null;
            (string[] Errors, string[] Warnings) etcdData = UnusedEtcdData.Check(options, workingDirectory: "", imageRoot);
            errors = [.. etcdData.Errors, .. LogTargets.Check(options.Log), .. AuditServices.Check(options.Audit)];
            if (errors.Count == 0)
            {
                string[] warnings = [.. parsed.Warnings, .. WebHostVariables.Warnings(variables), .. etcdData.Warnings];
                return await RunAsync(options, warnings, signals, convertAsync);
            }
        }

        // Without valid options there is no log, so these are plain lines.
        foreach (string line in parsed.Warnings.Select(static warning => $"warning: {warning}").Concat(errors))
        {
            await LogReaders.OfProcess.PrintErrorAsync(line);
        }

        await InstallerAdvice.PrintAsync();
        return BadOptions;
    }

    /// <summary>Returns false if the options ask for neither.</summary>
    private static bool PrintHelpOrVersion(NodeOptionsResult parsed)
    {
        if (parsed.ShowHelp || parsed.ShowVersion)
        {
            Console.WriteLine(parsed.ShowHelp ? NodeOptionsResult.HelpText : ApiVersion.Text);
        }

        return parsed.ShowHelp || parsed.ShowVersion;
    }

    private static async Task<int> RunAsync(
        NodeOptions options, IReadOnlyList<string> warnings, StopSignals signals, Func<NodeOptions, Task<string?>> convertAsync)
    {
        SystemdSocket.OfProcess.ReportWaiting("Opening the data directory");
        LogReaders readers = LogReaders.OfProcess;
        var heap = new RuntimeHeap();
        var process = new ProcessMemory(options.Limits.MemoryLimitBytes, ControlGroup.Find(), heap);
        var memory = MemoryBudget.OfProcess(process.Limit.Bytes);
        PoolThreads.Fit(memory.HeapBytes, ControlGroup.ReadMaxThreads());
        BufferPool.OfProcess.Limit(memory);
        Http2Buffers.Pool = BufferPool.OfProcess;
        var fatalExit = FatalExit.Install(process.Limit);
        signals.Quitting = () => fatalExit.OnQuit(StateReport.WriteWithoutNode);
        var guard = new HeapGuard(process, heap, fatalExit.OnMemoryFull);
        guard.Start();
        if (process.Limit.Warning is { } tooLittleMemory)
        {
            warnings = [.. warnings, tooLittleMemory];
        }

        try
        {
            warnings = await convertAsync(options) is { } converted ? [.. warnings, converted] : warnings;
        }
        catch (IOException error)
        {
            return await ReportFailureAsync(options, error, fatalExit);
        }

        warnings = [.. warnings, .. DataDirectoryOpening.FindWarnings(options.Storage)];

        // The nodes of a playground use a simulated disk, which the container creates.
        var playground = PlaygroundAccess.FromEnvironment();
        DataDirectoryOpening? directory = playground is null ? new DataDirectoryOpening(options, memory: memory) : null;

        // The other kinds of builder obey ASP.NET Core's variables and files, which can open ports and change the trust in proxies.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder.AddNodeLogging(options.Log);
        builder.AddServer(options, new ServerProcess(memory, heap, process, guard, fatalExit), directory, playground);
        Ledger ledger = new(memory, TimeProvider.System);
        builder.Services.AddSingleton(ledger);
        if (playground is not null)
        {
            ParentProcess.OnEnd(signals.RequestStop);
        }

        try
        {
            WebApplication app = builder.Build();
            Interpretation.Connect(new ValueHost(ledger, new ValueFailureLog(app.Logger, TimeProvider.System).Report));
            string configuration = EffectiveText.ForLog(options);
            LogConfiguration(app.Logger, configuration);
            foreach (string warning in warnings)
            {
                WarnAboutOptions(app.Logger, warning);
            }

            if (readers.IsTerminal)
            {
                app.Lifetime.ApplicationStarted.Register(() => readers.PrintBanner(StartupBanner.Of(options)));
            }

            CancellationToken stop = signals.BeginOrderlyStop();
            stop.Register(fatalExit.OnStopping);
            app.Lifetime.ApplicationStopping.Register(fatalExit.OnStopping);
            return await RunHostAsync(app, options, signals, stop);
        }
        catch (Exception error) when (error is StorageException or IOException)
        {
            return await ReportFailureAsync(options, error, fatalExit);
        }
    }

    private static async Task<int> ReportFailureAsync(NodeOptions options, Exception error, FatalExit fatalExit)
    {
        fatalExit.OnStopping();
        LogReaders readers = LogReaders.OfProcess;
        await readers.PrintErrorAsync(error.Message);
        if (SecondNode.HintFor(error) is { } hint)
        {
            await readers.PrintErrorAsync(hint);
        }

        if (await DamageAdvice.ExplainFailedStartAsync(options, error) is { } advice)
        {
            await readers.PrintErrorAsync(advice);
        }

        await InstallerAdvice.PrintAsync();
        return error is BadOptionsException ? BadOptions : Failed;
    }

    /// <summary>Runs the node until a stop is requested, which may happen at any moment of the start.</summary>
    /// <exception cref="LostDataException">The other members reject this member, because it has lost its data.</exception>
    private static async Task<int> RunHostAsync(WebApplication app, NodeOptions options, StopSignals signals, CancellationToken stop)
    {
        // Also during the start, which would otherwise extend the unit's timeout for the stop without end.
        using CancellationTokenRegistration reporting = stop.Register(SystemdSocket.OfProcess.ReportStopping);
        if (await CreateNodeAsync(app, stop) is not { } node)
        {
            // Another thread is still opening the data directory. Disposing the host now would only log errors, and no write was acknowledged yet, so the process
            // ends as in a crash. Only the buffered log lines must be written.
            StopsBeforeStart(app.Logger);
            foreach (ILoggerProvider loggerProvider in app.Services.GetServices<ILoggerProvider>())
            {
                loggerProvider.Dispose();
            }

            return 0;
        }

        await using (app)
        {
            // Disposed after the hosted services have stopped, and before the container disposes the services that the node uses.
            using (node)
            {
                if (node.State.Storage.ListForeignFiles() is { Count: > 0 } foreignFiles)
                {
                    string names = string.Join(", ", foreignFiles.Take(MaxNamedFiles));
                    IgnoresForeignFiles(app.Logger, foreignFiles.Count, names);
                }

                FatalExit fatalExit = app.Services.GetRequiredService<FatalExit>();
                StateReport report = app.Services.GetRequiredService<StateReport>();
                signals.Quitting = () => fatalExit.OnQuit(report.Write);
                node.FailStop.Tripped = fatalExit.OnFailure;
                if (options.Join.IsOn)
                {
                    node.FailStop.Tripped += failure => DamagedProcess.NoteFailure(node.State.Storage, failure);
                }

                MapRoutes(app, options);
                SystemdSocket.OfProcess.ReportWaiting("Catching up with the cluster, which needs a quorum");
                using CancellationTokenRegistration stopping = stop.Register(app.Services.GetRequiredService<StopOrder>().StopApplication);
                try
                {
                    await app.Services.GetRequiredService<DamageExit>().WatchAsync(ServeAsync(app, node.FailStop));
                }
                catch (Exception error) when (error is not LostDataException && node.FailStop.Failure is LostDataException)
                {
                    // Other members rejected this member while it started. The line below reports that instead of the error that ended the start.
                }
            }

            // Only now, because the last checkpoint may have failed.
            return node.FailStop.Failure is LostDataException lostData ? throw lostData : Environment.ExitCode;
        }
    }

    /// <summary>Opens the data directory, and asks a running cluster for its members. Both can take long. Returns null if a stop is requested meanwhile.</summary>
    private static async Task<NodeRuntime?> CreateNodeAsync(WebApplication app, CancellationToken stop)
    {
        Task<NodeRuntime> node = Task.Run(app.Services.GetRequiredService<NodeRuntime>, stop);
        try
        {
            return await node.WaitAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    private static async Task ServeAsync(WebApplication app, FailStop failStop)
    {
        await StartAsync(app);
        HostShutdown.WatchServices(app.Services, failStop);
        await HostShutdown.WaitAsync(app, failStop);
    }

    private static async Task StartAsync(WebApplication app)
    {
        try
        {
            await app.StartAsync(CancellationToken.None);
        }
        catch (OperationCanceledException) when (app.Lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // The services that have started are stopped as after a complete start.
        }
        catch
        {
            await app.StopAsync(CancellationToken.None);
            throw;
        }
    }

    private static void MapRoutes(WebApplication app, NodeOptions options)
    {
        app.MapApis(options.Proxy, MapPages, RestrictPorts);

        void MapPages(LazyPipeline pages)
        {
            pages.MapClusterHub(options.Security.CorsOrigins);
            pages.MapPlayground();
            if (options.Dashboard.Enabled)
            {
                pages.UsePagePlaces();
                pages.MapDashboard();
            }
        }

        void RestrictPorts(WebApplication pipeline)
        {
            if (options.Metrics.ListenUrls.Count > 0)
            {
                pipeline.UseMetricsPort();
            }

            if (options.Member.HealthOnlyUrls.Count > 0)
            {
                pipeline.UseHealthOnlyPort();
            }
        }
    }

    private static Dictionary<string, string?> EnvironmentVariables()
    {
        var variables = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            variables[(string)variable.Key] = (string?)variable.Value;
        }

        return variables;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Other files in the data directory are ignored ({Count}): {Names}")]
    private static partial void IgnoresForeignFiles(ILogger logger, int count, string names);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Warning}")]
    private static partial void WarnAboutOptions(ILogger logger, string warning);

    [LoggerMessage(Level = LogLevel.Information, Message = StartTemplates.Configuration)]
    private static partial void LogConfiguration(ILogger logger, string options);

    [LoggerMessage(Level = LogLevel.Information, Message = "Stopped while starting")]
    private static partial void StopsBeforeStart(ILogger logger);
}
