using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using WebEtcd.Client;

namespace WebEtcd.Extensions.Configuration;

/// <summary>Loads the keys of an <see cref="EtcdConfigurationSource"/>, and follows their changes until it is disposed with its configuration.</summary>
public sealed class EtcdConfigurationProvider : ConfigurationProvider, IDisposable
{
    // The limit of .NET's timers.
    private static readonly TimeSpan MaxTime = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    private readonly EtcdConfigurationSource _source;
    private readonly ISettingsReader _reader;
    private readonly EtcdClient _client;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _disposal = new();
    private readonly TaskCompletionSource _firstLoad = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Settings? _settings;
    private Task? _followTask;

    /// <summary>Creates a provider. It connects with the first <see cref="Load"/>.</summary>
    /// <exception cref="ArgumentException">An option of the source is not valid.</exception>
    public EtcdConfigurationProvider(EtcdConfigurationSource source)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentOutOfRangeException.ThrowIfLessThan(source.CheckInterval, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(source.CheckInterval, MaxTime);
        ArgumentOutOfRangeException.ThrowIfLessThan(source.StartTimeout, Timeout.InfiniteTimeSpan);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(source.StartTimeout, MaxTime);
        _source = source;
        _reader = CreateReader(source);
        ConfigurationLoggers loggers = new(source.Client.LoggerFactory);
        _log = loggers.CreateLogger<EtcdConfigurationProvider>();
        _client = new EtcdClient(WithLoggers(source.Client, loggers));
        Follower = new RangeFollower(_client, _reader.Range, Name, source.CheckInterval, _log);
    }

    internal string Name => _reader.Name;

    internal RangeFollower Follower { get; }

    internal TimeSpan CheckInterval => _source.CheckInterval;

    internal IReadOnlyList<SettingsProblem> Problems => _settings?.Problems ?? [];

    /// <summary>Waits for the first values. Later changes are loaded in the background.</summary>
    /// <exception cref="EtcdException">
    /// The source is not optional, and the cluster did not answer, refused access, or has no valid <see cref="EtcdConfigurationSource.JsonKey"/>.
    /// </exception>
    public override void Load()
    {
        _followTask ??= Task.Run(() => Follower.RunAsync(Apply, FailStart, _source.StartTimeout, _disposal.Token));
        _firstLoad.Task.GetAwaiter().GetResult();
    }

    /// <summary>Closes the connection. The last values stay available.</summary>
    public void Dispose()
    {
        _firstLoad.TrySetCanceled();
        _disposal.Cancel();
        _client.Dispose();
    }

    /// <inheritdoc/>
    public override string ToString() => $"{nameof(EtcdConfigurationProvider)} for '{Name}'";

    private static ISettingsReader CreateReader(EtcdConfigurationSource source)
    {
        if (source.JsonKey is not null)
        {
            ArgumentException.ThrowIfNullOrEmpty(source.JsonKey, "JsonKey");
            return string.IsNullOrEmpty(source.Prefix)
                ? new SettingsFile(source.JsonKey, source.Optional)
                : throw new ArgumentException("a source has either a Prefix or a JsonKey; add two sources to use both");
        }

        ArgumentException.ThrowIfNullOrEmpty(source.Prefix, "Prefix");
        return new ConfigurationKeys(source.Prefix.EndsWith('/') ? source.Prefix : source.Prefix + "/", source.ExpandJson);
    }

    // A copy, because the program may use its options for other clients too.
    private static EtcdClientOptions WithLoggers(EtcdClientOptions options, ILoggerFactory loggers) => new()
    {
        Endpoints = options.Endpoints,
        User = options.User,
        Password = options.Password,
        CaFile = options.CaFile,
        CertFile = options.CertFile,
        KeyFile = options.KeyFile,
        CallTimeout = options.CallTimeout,
        ConfigureTransport = options.ConfigureTransport,
        LoggerFactory = loggers,
    };

    private void FailStart(Exception cause)
    {
        if (_source.Optional)
        {
            // The program starts without values. The first values then count as a change and trigger the reload token.
            _firstLoad.TrySetResult();
            return;
        }

        string failure = $"no configuration from {_source.Client.Endpoints} within {_source.StartTimeout.TotalSeconds:0.###} s";
        _firstLoad.TrySetException(cause is EtcdException { IsTransient: true }
            ? new EtcdException(EtcdErrorKind.Unavailable, $"{failure}: {cause.Message.TrimEnd('.')}; set Optional to start without it", cause)
            : cause);
        Dispose();
    }

    private void Apply(EtcdState state)
    {
        Settings? last = _settings;
        Settings settings = _reader.Read(state.Entries.Values);
        if (last is null && !_source.Optional && settings.Problems.FirstOrDefault(problem => problem.Level == ProblemLevel.Unusable) is { } fault)
        {
            throw new EtcdException(EtcdErrorKind.Other, $"no configuration from '{Name}': {fault.Text}");
        }

        _settings = settings;
        foreach (SettingsProblem problem in settings.Problems.Except(last?.Problems ?? []))
        {
            _log.ProblemFound(Name, problem.Text);
        }

        if (state.IsFresh && last is not null && last.Data.SequenceEqual(settings.Data))
        {
            return;
        }

        // A copy, because the program can set values in it.
        Data = new Dictionary<string, string?>(settings.Data, StringComparer.OrdinalIgnoreCase);
        if (!_firstLoad.TrySetResult())
        {
            NotifyListeners(settings);
        }
    }

    // Listeners are code of the program. If a listener throws, the configuration must still be updated later.
    private void NotifyListeners(Settings settings)
    {
        try
        {
            OnReload();
        }
        catch (Exception error)
        {
            foreach (string reason in ListenerFaults.Describe(error, settings.Data.Values))
            {
                _log.ListenerFailed(Name, reason);
            }
        }
    }
}
