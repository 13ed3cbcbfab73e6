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

    /// <summary>Writes the files of a new cluster. Returns false if it has kept a password file that was there.</summary>
    public bool Create(ClusterSecret secret)
    {
        if (Array.Find([SecretFile, AuthorityFile], Path.Exists) is { } existing)
        {
            throw new IOException($"{existing} exists, and a cluster may depend on it. Name another directory, or replace a secret with 'webetcd tls rotate'.");
        }

        Directory.CreateDirectory(directory);
        Write(SecretFile, secret.ToPem(), FileMode.CreateNew, isSecret: true);
        Write(AuthorityFile, secret.PublicPem, FileMode.CreateNew, isSecret: false);
        if (Path.Exists(PasswordFile))
        {
            return false;
        }

        Write(PasswordFile, RandomNumberGenerator.GetHexString(PasswordDigits, lowercase: true) + "\n", FileMode.CreateNew, isSecret: true);
        return true;
    }

    /// <summary>Writes into the existing files, so that their owners, links and mounts stay. A second copy survives a crash meanwhile.</summary>
    public void Replace(ClusterSecret secret)
    {
        string copy = SecretFile + ".new";
        File.Delete(copy);
        Write(copy, secret.ToPem(), FileMode.CreateNew, isSecret: true);
        Write(SecretFile, secret.ToPem(), FileMode.Create, isSecret: true);
        File.Delete(copy);
        Write(AuthorityFile, secret.PublicPem, FileMode.Create, isSecret: false);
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
        Write(certificateFile, certificate.ExportCertificatePem() + "\n", FileMode.Create, isSecret: false);
        return (certificateFile, keyFile);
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
