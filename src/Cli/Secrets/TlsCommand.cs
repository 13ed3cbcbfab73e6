using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Cli.Secrets;

/// <summary>The command <c>webetcd tls</c>, which makes and rotates the secret file. Exit codes: 0 done, 1 failed, 2 bad arguments.</summary>
internal static class TlsCommand
{
    private const int Failed = 1;
    private const int AuthorityDays = 3650;
    private const int UserDays = 365;

    public static async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errors)
    {
        var options = TlsCommandOptions.Parse(args);
        if (await options.PrintHelpOrErrorsAsync(output, errors) is { } exitCode)
        {
            return exitCode;
        }

        try
        {
            var folder = new SecretFolder(options.Directory);
            DateTimeOffset now = TimeProvider.System.GetUtcNow();
            await output.WriteLineAsync(options.Action switch
            {
                "init" => Init(folder, now, now.AddDays(options.Days ?? AuthorityDays)),
                "browser" => TrustInBrowsers(folder, options.BrowserNames),
                "client" => new ClientCertificates(folder, now).Issue(options.Name, options.Days ?? UserDays, options.OutDirectory),
                "list" => new ClientCertificates(folder, now).List(),
                "withdraw" => new ClientCertificates(folder, now).Withdraw(options.Name, options.IsUnlisted),
                "rotate" => Rotate(folder, options.Step, now, now.AddDays(options.Days ?? AuthorityDays)),
                _ => Describe(folder, ClusterSecret.Read(folder.SecretFile)),
            });
            return 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            await errors.WriteLineAsync($"webetcd tls: {error.Message}");
            return Failed;
        }
    }

    private static string Init(SecretFolder folder, DateTimeOffset now, DateTimeOffset end)
    {
        bool isNewPassword = folder.Create(ClusterSecret.Create(now, end));
        return $"""
            {folder.SecretFile} is for the members only. It is valid until {end:u}.
            {folder.AuthorityFile} is public. Clients verify the members with it.
            {folder.BrowserFileOf(1)} is for browsers, and only for localhost. Add the members' names with 'webetcd tls browser'.
            {folder.PasswordFile} {(isNewPassword ? "has a random password for the user root" : "was there, and is unchanged")}.

            Copy the directory to each machine, and start the members with:
              --tls-secret-file {folder.SecretFile} --root-password-file {folder.PasswordFile}
            """;
    }

    private static string TrustInBrowsers(SecretFolder folder, BrowserNames names)
    {
        using IDisposable changing = folder.Lock();
        var before = ClusterSecret.Read(folder.SecretFile);
        folder.Replace(before with { Notes = before.Notes with { BrowserNames = names } });
        string files = string.Join(" and ", before.Generations.Select(generation => folder.BrowserFileOf(generation.Number)));
        return $"""
            Import {files} into the browser as a certificate authority (CA) for web sites, replacing any earlier one.
            The browser then trusts the members as {names}, and no other site.
            That must include all hosts of a member's client URLs, and its --tls-extra-names.

            Copy {folder.SecretFile} to the members, and 'webetcd doctor' reports a name that is missing.
            """;
    }

    private static string Rotate(SecretFolder folder, RotationStep step, DateTimeOffset now, DateTimeOffset end)
    {
        using IDisposable changing = folder.Lock();
        var before = ClusterSecret.Read(folder.SecretFile);
        ClusterSecret after = before.After(step, now, end)
            ?? throw new IOException($"this step is not the next one. {Describe(folder, before)}");
        folder.Replace(after);
        string copy = $"Copy {folder.SecretFile} to all members now. They read it without a restart.";
        return $"{(ReferenceEquals(before, after) ? "This step was made before. " : "")}{copy}\n\n{Describe(folder, after)}";
    }

    private static string Describe(SecretFolder folder, ClusterSecret secret)
    {
        IEnumerable<string> lines = secret.Generations.Select((generation, index) =>
            $"  generation {generation.Number} {(index == 0 ? "signs" : "is only trusted")}, and is valid until {generation.Clients.End:u}\n");
        return $"""
            {folder.SecretFile} is the secret {secret.Id}:
            {string.Concat(lines)}  browsers trust it as {secret.Notes.BrowserNames}
              withdrawals: {secret.Notes.Withdrawals.Count}

            {NextSteps(folder, secret)}
            """;
    }

    private static string NextSteps(SecretFolder folder, ClusterSecret secret)
    {
        const string Wait = "When that is done, and the Cluster page or 'webetcd doctor' shows that all members have this file";
        const string Begin = "A rotation begins with 'webetcd tls rotate trust'.";
        int newest = secret.Generations.Max(generation => generation.Number);
        return secret.Stage switch
        {
            SecretStage.Trusting => $"""
                Clients must now trust both generations:
                  Give all clients the new {folder.AuthorityFile}, and restart them.
                  Add {folder.AuthorityFileOf(newest)} to Java's key stores, because keytool reads only the first certificate of a file.
                  Import {folder.BrowserFileOf(newest)} into browsers, beside the old one.
                {Wait}, run 'webetcd tls rotate switch'.
                """,
            SecretStage.Switched => $"""
                Clients must now show certificates of generation {newest}:
                  Issue each again with 'webetcd tls client', and restart its client. 'webetcd tls list' shows which were issued.
                  A client that still lacks the new {folder.AuthorityFile} fails when it connects again.
                {Wait}, run 'webetcd tls rotate finish'.
                """,
            _ when newest > 1 => $"""
                Clients must stop trusting generation {newest - 1}. Until they do, a thief of the old secret can pose as a member:
                  Give all clients the new {folder.AuthorityFile}, and restart them.
                  Remove the CA of generation {newest - 1} from Java's key stores and from browsers.
                {Begin}
                """,
            _ => Begin,
        };
    }
}

internal sealed class TlsCommandOptions() : CommandOptions<TlsCommandOptions>("tls", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd tls init DIR             Write secret.pem for --tls-secret-file, ca.pem for clients, and root.password.
               webetcd tls browser HOSTS [DIR]  Write browser-N.pem, with which a browser trusts the members and no other site.
                                                HOSTS is a list like n1,n2,*.etcd.example.com,10.0.0.7,10.0.1.0/24.
               webetcd tls client NAME [DIR]    Write NAME.crt and NAME.key, a client certificate (mTLS) for the user NAME.
               webetcd tls list [DIR]           Show the issued and the revoked (withdrawn) certificates.
               webetcd tls withdraw WHAT [DIR]  Revoke certificates. WHAT is a serial number, a .crt file, or a user (all issued so far).
               webetcd tls status [DIR]         Show the CA generations in secret.pem.
               webetcd tls rotate trust [DIR]   Step 1 of a rotation: add a new generation.
               webetcd tls rotate switch [DIR]  Step 2: sign with the new generation.
               webetcd tls rotate finish [DIR]  Step 3: remove the old generation.
        DIR is the directory of secret.pem, by default the current one. After each change, copy secret.pem to all members.
        Exit codes: 0 done, 1 failed, 2 bad arguments.
        """;

    private const int MaxDays = 36_500;

    private static readonly Flag<TlsCommandOptions>[] Flags =
    [
        new("days", null, "Validity in days. Default: 3650 for a new generation, 365 for a client.", (o, v) => o.Days = FlagText.ParseCount(v, 1, MaxDays)),
        new("out", null, "Directory for the files of a client. Default: the current one.", (o, v) => o.OutDirectory = FlagText.RequireText(v)),
        new(
            "unlisted", "false",
            "Revoke by a user or serial number that is not in 'tls list', such as a certificate from another copy of the directory.",
            (o, v) => o.IsUnlisted = FlagText.ParseBoolean(v)) { IsSwitch = true },
    ];

    public string Action { get; private set; } = "";

    /// <summary>Empty for the current directory.</summary>
    public string Directory { get; private set; } = "";

    /// <summary>Empty for the current directory.</summary>
    public string OutDirectory { get; private set; } = "";

    /// <summary>The user of <c>client</c>, or what <c>withdraw</c> withdraws.</summary>
    public string Name { get; private set; } = "";

    public BrowserNames BrowserNames { get; private set; } = BrowserNames.Loopback;

    public bool IsUnlisted { get; private set; }

    public RotationStep Step { get; private set; }

    public int? Days { get; private set; }

    public static TlsCommandOptions Parse(string[] args)
    {
        var options = new TlsCommandOptions();
        List<string> operands = [];
        options.ReadArguments(args, operands);
        if (options.ReadOperands([.. operands]) is { } error)
        {
            options.Errors.Add(error);
        }

        return options;
    }

    /// <summary>Returns an error message, or null.</summary>
    private string? ReadOperands(string[] operands)
    {
        Action = operands.FirstOrDefault("");
        int directoryAt = Action is "browser" or "client" or "withdraw" or "rotate" ? 2 : 1;
        Directory = operands.ElementAtOrDefault(directoryAt) ?? "";
        if (Action != "init" && Path.GetFileName(Directory) == "secret.pem")
        {
            Directory = Path.GetDirectoryName(Directory) ?? "";
        }

        string word = operands.ElementAtOrDefault(1) ?? "";
        Name = word;
        Step = word switch { "switch" => RotationStep.Switch, "finish" => RotationStep.Finish, _ => RotationStep.Trust };
        return Action switch
        {
            not ("init" or "browser" or "client" or "list" or "withdraw" or "rotate" or "status") =>
                "name what to do: init, browser, client, list, withdraw, status or rotate. --help explains them.",
            "init" when Directory.Length == 0 => "init needs the directory for the files, as in: webetcd tls init secrets",
            "client" when string.IsNullOrWhiteSpace(word) => "client needs the name of a user, as in: webetcd tls client shop secrets",
            "withdraw" when string.IsNullOrWhiteSpace(word) =>
                "withdraw needs a user, a serial number or a certificate file, as in: webetcd tls withdraw shop secrets",
            "client" or "withdraw" when word.Any(char.IsControl) => "the name of a user must not have control characters.",
            "rotate" when word is not ("trust" or "switch" or "finish") => "rotate needs its step: trust, switch or finish.",
            _ when operands.Length > directoryAt + 1 => $"'{operands[directoryAt + 1]}' is one argument too many.",
            not "client" when OutDirectory.Length > 0 => "--out is only for the files of a client.",
            not "withdraw" when IsUnlisted => "--unlisted is only for withdraw.",
            "browser" => ReadBrowserNames(word),
            _ => null,
        };
    }

    /// <summary>Returns an error message, or null.</summary>
    private string? ReadBrowserNames(string list)
    {
        const string Missing = "browser needs the hosts of the members, as in: webetcd tls browser n1,n2,n3 secrets";
        if (File.Exists(Path.Combine(list, "secret.pem")) && Directory.Length == 0)
        {
            return Missing;
        }

        try
        {
            BrowserNames = BrowserNames.Parse(FlagText.ParseList(list));
            return BrowserNames.Chosen.Count == 0 ? Missing : null;
        }
        catch (FormatException error)
        {
            return $"{error.Message}.";
        }
    }
}
