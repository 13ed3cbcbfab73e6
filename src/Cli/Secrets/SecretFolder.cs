using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using WebEtcd.Shared.Secrets;

namespace WebEtcd.Cli.Secrets;

/// <summary>The files that the command <c>tls</c> writes. All methods throw <see cref="IOException"/> for a file that cannot be used.</summary>
internal sealed class SecretFolder(string directory)
{
    private const int PasswordDigits = 32;

    public string SecretFile { get; } = Path.Combine(directory, "secret.pem");

    public string AuthorityFile { get; } = Path.Combine(directory, "ca.pem");

    public string PasswordFile { get; } = Path.Combine(directory, "root.password");

    public IssueRecord Issued { get; } = new(Path.Combine(directory, "issued.txt"));

    /// <summary>The authority of one generation alone, for tools that read only the first certificate of a file.</summary>
    public string AuthorityFileOf(int generation) => Path.Combine(directory, $"ca-{generation}.pem");

    public string BrowserFileOf(int generation) => Path.Combine(directory, $"browser-{generation}.pem");

    /// <summary>Keeps other commands from changing the secret meanwhile. One change would be lost, and that may be a withdrawal.</summary>
    public IDisposable Lock()
    {
        // A missing file gets the message that all commands have for it.
        ClusterSecret.Read(SecretFile);
        return new FileStream(SecretFile + ".lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
    }

    /// <summary>Writes the files of a new cluster. Returns false if it has kept a password file that was there.</summary>
    public bool Create(ClusterSecret secret)
    {
        if (Array.Find([SecretFile, AuthorityFile], Path.Exists) is { } existing)
        {
            throw new IOException($"{existing} exists, and a cluster may depend on it. Name another directory, or replace a secret with 'webetcd tls rotate'.");
        }

        RequireOwnPublicFiles(secret);
        Directory.CreateDirectory(directory);
        Write(SecretFile, secret.ToPem(), FileMode.CreateNew, isSecret: true);
        WritePublicFiles(secret);
        if (Path.Exists(PasswordFile))
        {
            return false;
        }

        Write(PasswordFile, RandomNumberGenerator.GetHexString(PasswordDigits, lowercase: true) + "\n", FileMode.CreateNew, isSecret: true);
        return true;
    }

    /// <summary>Writes the secret and the public files that follow from it.</summary>
    public void Replace(ClusterSecret secret)
    {
        RequireOwnPublicFiles(secret);
        ReplaceSecret(secret);
        WritePublicFiles(secret);
    }

    /// <summary>Writes into the existing file, so that its owner, links and mounts stay. A second copy survives a crash meanwhile.</summary>
    public void ReplaceSecret(ClusterSecret secret)
    {
        string copy = SecretFile + ".new";
        File.Delete(copy);
        Write(copy, secret.ToPem(), FileMode.CreateNew, isSecret: true);
        Write(SecretFile, secret.ToPem(), FileMode.Create, isSecret: true);
        File.Delete(copy);
    }

    /// <summary>Writes a user's certificate and key. It replaces only an earlier certificate of the same user, with its key.</summary>
    public static (string CertificateFile, string KeyFile) WriteUser(string directory, string user, X509Certificate2 certificate, ECDsa key)
    {
        string name = string.Concat(user.Select(letter => char.IsLetterOrDigit(letter) || letter is '-' or '.' or '@' ? letter : '_'));
        string certificateFile = Path.Combine(directory, name + ".crt");
        string keyFile = Path.Combine(directory, name + ".key");
        if (Array.Find([certificateFile, keyFile], Path.Exists) is { } existing && !IsEarlier(certificateFile, keyFile, certificate))
        {
            throw new IOException($"{existing} exists, and is not from an earlier certificate of {user}. Move it, or name another directory with --out.");
        }

        if (directory.Length > 0)
        {
            Directory.CreateDirectory(directory);
        }

        Write(keyFile, key.ExportPkcs8PrivateKeyPem() + "\n", FileMode.Create, isSecret: true);
        WritePublic(certificateFile, certificate);
        return (certificateFile, keyFile);
    }

    private void WritePublicFiles(ClusterSecret secret)
    {
        Write(AuthorityFile, secret.PublicPem, FileMode.Create, isSecret: false);
        foreach (SecretGeneration generation in secret.Generations)
        {
            using X509Certificate2 constrained = generation.Clients.ConstrainTo(secret.Notes.BrowserNames);
            WritePublic(AuthorityFileOf(generation.Number), generation.Clients.Certificate);
            WritePublic(BrowserFileOf(generation.Number), constrained);
        }

        // No client should get an authority that has ended.
        foreach (string ended in FilesOf(secret.Generations.Min(one => one.Number) - 1).Where(file => IsAuthorityOf(file, secret)))
        {
            File.Delete(ended);
        }
    }

    private void RequireOwnPublicFiles(ClusterSecret secret)
    {
        IEnumerable<string> files = secret.Generations.SelectMany(generation => FilesOf(generation.Number));
        if (files.FirstOrDefault(file => File.Exists(file) && new FileInfo(file).Length > 0 && !IsAuthorityOf(file, secret)) is { } other)
        {
            throw new IOException($"{other} exists, and is not from this secret. Move it.");
        }
    }

    private string[] FilesOf(int generation) => [AuthorityFileOf(generation), BrowserFileOf(generation)];

    private static bool IsAuthorityOf(string file, ClusterSecret secret)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(file));
            return AuthorityName.Parse(certificate.Subject)?.SecretId == secret.Id;
        }
        catch (Exception error) when (error is FileNotFoundException or CryptographicException)
        {
            return false;
        }
    }

    private static bool IsEarlier(string certificateFile, string keyFile, X509Certificate2 next)
    {
        try
        {
            using X509Certificate2 earlier = Path.Exists(keyFile)
                ? X509Certificate2.CreateFromPemFile(certificateFile, keyFile)
                : X509Certificate2.CreateFromPem(File.ReadAllText(certificateFile));
            return earlier.Subject == next.Subject && AuthorityName.Parse(earlier.Issuer)?.SecretId == AuthorityName.Parse(next.Issuer)?.SecretId;
        }
        catch (Exception error) when (error is FileNotFoundException or CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    private static void WritePublic(string path, X509Certificate2 certificate) =>
        Write(path, certificate.ExportCertificatePem() + "\n", FileMode.Create, isSecret: false);

    private static void Write(string path, string text, FileMode mode, bool isSecret)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Options = FileOptions.WriteThrough, BufferSize = 0 };
        if (isSecret && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(path, options);
        file.Write(Encoding.ASCII.GetBytes(text));
    }
}
