using WebEtcd.Shared.Values;

namespace WebEtcd.Cli;

/// <summary>The options of a command that connects to members. All such commands have the same flags for endpoints, users and certificates.</summary>
/// <param name="flags">The command's own flags. Their names take precedence over the same names among the common flags.</param>
/// <param name="defaultEndpoint">An address without a scheme.</param>
internal abstract class ClientOptions<T>(string command, string usage, IReadOnlyList<Flag<T>> flags, string defaultEndpoint = "127.0.0.1:2379")
    : CommandOptions<T>(command, usage, [.. flags, .. CommonFlags(defaultEndpoint).Select(flag => WithoutNames(flag, flags))])
    where T : ClientOptions<T>
{
    /// <summary>For the help text of a command that reads variables.</summary>
    protected const string VariablesHelp = """
        Without their flags, the connection settings come from WEBETCD_ENDPOINTS, WEBETCD_CACERT, WEBETCD_CERT, WEBETCD_KEY_FILE,
        and WEBETCD_TOKEN or WEBETCD_LOGIN.
        """;

    private const string EndpointsVariable = "WEBETCD_ENDPOINTS";

    private IReadOnlyList<string>? _endpoints;

    /// <summary>At least one. As in etcdctl, a flag for TLS makes https the default scheme.</summary>
    public IReadOnlyList<Uri> Members => UrlsOf(_endpoints ?? [defaultEndpoint], Tls);

    /// <summary>False if <see cref="Members"/> is only the default.</summary>
    public bool HasEndpoints => _endpoints is not null;

    public ClientTls Tls { get; protected set; } = new();

    /// <summary>The user's name, or <c>name:password</c>; null to call without a user.</summary>
    public string? Login { get; protected set; }

    /// <summary>A named token; null if there is none. With a token, <see cref="Login"/> is null.</summary>
    public string? Token { get; private set; }

    /// <summary>The connection flags that were given, without a password, for a printed command. It reads the variables again.</summary>
    public IReadOnlyList<string> GivenFlags { get; private set; } = [];

    /// <summary>Reads a variable; null if the command ignores the connection variables. It is read after the flags are set.</summary>
    protected virtual Func<string, string?>? Variables => null;

    /// <summary>The value of --password, until it is part of <see cref="Login"/>.</summary>
    protected string? Password { get; private set; }

    /// <summary>Reads the arguments, and checks the common flags.</summary>
    protected void ReadClientArguments(IReadOnlyList<string> args, ICollection<string>? operands = null)
    {
        ReadArguments(args, operands);
        ResolveSharedNames();
        string? endpoints = _endpoints is null ? null : string.Join(',', _endpoints.Select(WithoutUser));
        GivenFlags = [.. FlagOf("endpoints", endpoints), .. AccessFlags(Login?.Split(':')[0])];
        if (Variables is { } variables)
        {
            ReadVariables(variables);
        }

        if (Tls.CertificateFile is null != Tls.KeyFile is null)
        {
            Errors.Add("--cert and --key-file go together.");
        }

        if (Password is null)
        {
            return;
        }

        if (Login is null || Login.Contains(':', StringComparison.Ordinal))
        {
            Errors.Add("--password needs --user with a name alone, without a colon.");
        }

        Login = $"{Login}:{Password}";
    }

    /// <summary>The flags for a user and the given certificates, to be printed. etcdctl knows them too.</summary>
    protected IReadOnlyList<string> AccessFlags(string? user) =>
    [
        .. FlagOf("user", user),
        .. FlagOf("cacert", Tls.AuthorityFile),
        .. FlagOf("cert", Tls.CertificateFile),
        .. FlagOf("key", Tls.KeyFile),
        .. FlagOf("insecure-skip-tls-verify", Tls.SkipsVerification ? "true" : null),
    ];

    /// <summary>Decides what a flag means whose name both the command and the common flags have.</summary>
    protected virtual void ResolveSharedNames()
    {
    }

    private void ReadVariables(Func<string, string?> variables)
    {
        // The secret of a CI system often ends with a line break, and a missing one is empty.
        string? Read(string name) => variables(name)?.Trim('\r', '\n') is { Length: > 0 } value ? value : null;

        IReadOnlyList<string>? listed = ReadEndpoints(variables(EndpointsVariable));
        _endpoints ??= listed is [] ? null : listed;
        Tls = Tls with { AuthorityFile = Tls.AuthorityFile ?? Read("WEBETCD_CACERT") };
        ClientTls tls = Tls with
        {
            CertificateFile = Tls.CertificateFile ?? Read("WEBETCD_CERT"),
            KeyFile = Tls.KeyFile ?? Read("WEBETCD_KEY_FILE"),
        };
        string? token = Login is null && Password is null ? Read("WEBETCD_TOKEN") : null;
        string? login = Login ?? (token is null ? Read("WEBETCD_LOGIN") : null);
        if (token is not null && token.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            Errors.Add("WEBETCD_TOKEN is not a token: it has a space or another character that tokens lack.");
        }

        // The credentials of one cluster must not reach another.
        if (listed is null || _endpoints is null || !UrlText.Of(UrlsOf(_endpoints, tls)).Except(UrlText.Of(UrlsOf(listed, tls))).Any())
        {
            (Tls, Token, Login) = (tls, token, login);
        }
        else if ((tls, token, login) != (Tls, null, Login))
        {
            Warnings.Add($"The credentials of the variables are not used, because {EndpointsVariable} does not list all of --endpoints.");
        }
    }

    /// <summary>Returns null if the variable is not set. An empty or invalid one lists nothing, and must not select the default.</summary>
    private IReadOnlyList<string>? ReadEndpoints(string? text)
    {
        try
        {
            return text is null ? null : ParseEndpoints(text);
        }
        catch (FlagFormatException error)
        {
            if (_endpoints is null)
            {
                Errors.Add($"{EndpointsVariable} {error.Message}.");
            }

            return [];
        }
    }

    private static Uri[] UrlsOf(IEnumerable<string> endpoints, ClientTls tls) =>
        [.. endpoints.Select(text => EndpointText.Parse(text, usesTls: tls != new ClientTls())!)];

    /// <summary>Requests do not use the name and password of a URL.</summary>
    private static string WithoutUser(string endpoint) =>
        EndpointText.Parse(endpoint, usesTls: false) is { UserInfo.Length: > 0 }
            ? endpoint[..(endpoint.IndexOf("://", StringComparison.Ordinal) is >= 0 and int end ? end + 3 : 0)] + endpoint.Split('@')[^1]
            : endpoint;

    private static string[] FlagOf(string name, string? value) => value is null ? [] : [$"--{name}={value}"];

    private static IEnumerable<Flag<T>> CommonFlags(string defaultEndpoint)
    {
        yield return new(
            "endpoints", defaultEndpoint,
            "Client URLs of members, separated by commas, like host:2379, https://host:2379 or unix:///run/webetcd.sock.",
            (o, v) => o._endpoints = ParseEndpoints(v)) { Aliases = ["endpoint"], Repeats = Repeats.AddUp };
        yield return new(
            "user", "",
            "Log in as name:password, or as name to be asked for the password.",
            (o, v) => o.Login = FlagText.RequireText(v)) { IsSecret = true, Aliases = ["login"], Repeats = Repeats.AsInEtcd };
        yield return new(
            "password", "",
            "Password of the user. Other users of the machine can see flags.",
            (o, v) => o.Password = v) { IsSecret = true, Repeats = Repeats.AsInEtcd };
        yield return new(
            "cacert", "",
            "Trust the CA certificates in this file, instead of the system's.",
            (o, v) => o.Tls = o.Tls with { AuthorityFile = FlagText.RequireText(v) }) { Aliases = ["ca-file"], Repeats = Repeats.AsInEtcd };
        yield return new(
            "cert", "",
            "Client certificate, for members that require one.",
            (o, v) => o.Tls = o.Tls with { CertificateFile = FlagText.RequireText(v) }) { Aliases = ["cert-file"], Repeats = Repeats.AsInEtcd };
        yield return new(
            "key", "",
            "Private key of --cert.",
            (o, v) => o.Tls = o.Tls with { KeyFile = FlagText.RequireText(v) }) { Aliases = ["key-file"], Repeats = Repeats.AsInEtcd };
        yield return new(
            "insecure-skip-tls-verify", "false",
            "Do not verify the members' certificates.",
            (o, v) => o.Tls = o.Tls with { SkipsVerification = FlagText.ParseBoolean(v) }) { IsSwitch = true, Repeats = Repeats.AsInEtcd };
    }

    private static Flag<T> WithoutNames(Flag<T> flag, IReadOnlyList<Flag<T>> ownFlags)
    {
        string[] names = [.. flag.Names.Except(ownFlags.SelectMany(own => own.Names))];
        return flag with { Name = names[0], Aliases = names[1..] };
    }

    private static IReadOnlyList<string> ParseEndpoints(string text)
    {
        IReadOnlyList<string> endpoints = FlagText.ParseList(FlagText.RequireText(text));
        return endpoints.Count > 0 && endpoints.All(endpoint => EndpointText.Parse(endpoint, usesTls: false) is not null)
            ? endpoints
            : throw new FlagFormatException("must be client URLs like http://127.0.0.1:2379");
    }
}
