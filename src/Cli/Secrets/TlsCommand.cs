using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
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
                "client" => IssueForUser(folder, options, now),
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
            {folder.PasswordFile} {(isNewPassword ? "has a random password for the user root" : "was there, and is unchanged")}.

            Copy the directory to each machine, and start the members with:
              --tls-secret-file {folder.SecretFile} --root-password-file {folder.PasswordFile}
            """;
    }

    private static string IssueForUser(SecretFolder folder, TlsCommandOptions options, DateTimeOffset now)
    {
        var secret = ClusterSecret.Read(folder.SecretFile);
        Authority authority = secret.Signing.Clients;
        if (authority.End <= now)
        {
            throw new IOException($"generation {secret.Signing.Number} of {folder.SecretFile} expired on {authority.End:u}. Rotate the secret first.");
        }

        DateTimeOffset wanted = now.AddDays(options.Days ?? UserDays);
        DateTimeOffset end = wanted < authority.End ? wanted : authority.End;
        using ECDsa key = Authority.CreateKey();
        using X509Certificate2 certificate = authority.IssueForUser(key, options.User, now, end);
        (string certificateFile, string keyFile) = SecretFolder.WriteUser(options.OutDirectory, options.User, certificate, key);
        string remark = secret.Stage == SecretStage.Trusting ? " The rotation ends it earlier: issue it again after the step switch." : "";
        return $"""
            {certificateFile} and {keyFile} identify the user {options.User} until {end:u}.{remark}
            While authentication is on, that user must exist and have roles.

              etcdctl         --cacert {folder.AuthorityFile} --cert {certificateFile} --key {keyFile}
              kube-apiserver  --etcd-cafile {folder.AuthorityFile} --etcd-certfile {certificateFile} --etcd-keyfile {keyFile}
            """;
    }

    private static string Rotate(SecretFolder folder, RotationStep step, DateTimeOffset now, DateTimeOffset end)
    {
        var before = ClusterSecret.Read(folder.SecretFile);
        ClusterSecret after = before.After(step, now, end)
            ?? throw new IOException($"this step is not the next one. {Describe(folder, before)}");
        folder.Replace(after);
        string copy = $"Copy {folder.SecretFile} to all members now. They read it without a restart.";
        return $"{Describe(folder, after)}\n\n{(ReferenceEquals(before, after) ? "This step was made before. " : "")}{copy}";
    }

    private static string Describe(SecretFolder folder, ClusterSecret secret)
    {
        const string Wait = "When the page Cluster or 'webetcd doctor' shows that all members have this file";
        string next = secret.Stage switch
        {
            SecretStage.Trusting => $"{Wait}, and all clients have been restarted with the new {folder.AuthorityFile}, run 'webetcd tls rotate switch'.",
            SecretStage.Switched => $"{Wait}, issue the certificates of clients again. Then run 'webetcd tls rotate finish'.",
            _ => "A rotation begins with 'webetcd tls rotate trust'.",
        };
        IEnumerable<string> lines = secret.Generations.Select((generation, index) =>
            $"  generation {generation.Number} {(index == 0 ? "signs" : "is only trusted")}, and is valid until {generation.Clients.End:u}\n");
        return $"{folder.SecretFile} is the secret {secret.Id}:\n{string.Concat(lines)}{next}";
    }
}

internal sealed class TlsCommandOptions() : CommandOptions<TlsCommandOptions>("tls", Usage, Flags)
{
    private const string Usage = """
        Usage: webetcd tls init DIR             Write secret.pem for --tls-secret-file, ca.pem for clients, and root.password.
               webetcd tls client NAME [DIR]    Write NAME.crt and NAME.key, with which a program is the user NAME.
               webetcd tls status [DIR]         Show the generations in secret.pem.
               webetcd tls rotate trust [DIR]   Step 1 of a rotation: add a new generation.
               webetcd tls rotate switch [DIR]  Step 2: sign with the new generation.
               webetcd tls rotate finish [DIR]  Step 3: remove the old generation.
        DIR is the directory of secret.pem, by default the current one. After each step, copy secret.pem to all members.
        Exit codes: 0 done, 1 failed, 2 bad arguments.
        """;

    private const int MaxDays = 36_500;

    private static readonly Flag<TlsCommandOptions>[] Flags =
    [
        new("days", null, "Validity in days. Default: 3650 for a new generation, 365 for a client.", (o, v) => o.Days = FlagText.ParseCount(v, 1, MaxDays)),
        new("out", null, "Directory for the files of a client. Default: the current one.", (o, v) => o.OutDirectory = FlagText.RequireText(v)),
    ];

    public string Action { get; private set; } = "";

    /// <summary>Empty for the current directory.</summary>
    public string Directory { get; private set; } = "";

    /// <summary>Empty for the current directory.</summary>
    public string OutDirectory { get; private set; } = "";

    public string User { get; private set; } = "";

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
        int directoryAt = Action is "client" or "rotate" ? 2 : 1;
        Directory = operands.ElementAtOrDefault(directoryAt) ?? "";
        if (Action != "init" && Path.GetFileName(Directory) == "secret.pem")
        {
            Directory = Path.GetDirectoryName(Directory) ?? "";
        }

        string word = operands.ElementAtOrDefault(1) ?? "";
        User = word;
        Step = word switch { "switch" => RotationStep.Switch, "finish" => RotationStep.Finish, _ => RotationStep.Trust };
        return Action switch
        {
            not ("init" or "client" or "rotate" or "status") => "name what to do: init, client, status or rotate. --help explains them.",
            "init" when Directory.Length == 0 => "init needs the directory for the files, as in: webetcd tls init secrets",
            "client" when string.IsNullOrWhiteSpace(word) => "client needs the name of a user, as in: webetcd tls client shop secrets",
            "client" when word.Any(char.IsControl) => "the name of a user must not have control characters.",
            "rotate" when word is not ("trust" or "switch" or "finish") => "rotate needs its step: trust, switch or finish.",
            _ when operands.Length > directoryAt + 1 => $"'{operands[directoryAt + 1]}' is one argument too many.",
            not "client" when OutDirectory.Length > 0 => "--out is only for the files of a client.",
            _ => null,
        };
    }
}
