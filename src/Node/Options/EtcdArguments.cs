namespace WebEtcd.Node.Options;

/// <summary>Accepts the command lines with which containers start etcd.</summary>
internal static class EtcdArguments
{
    /// <summary>Returns the arguments without the words that name the program etcd.</summary>
    public static string[] WithoutProgram(string[] args) => args switch
    {
        // The image's /usr/local/bin/etcd names this program as its interpreter, so the kernel puts these two arguments first.
        ["--interpret", _, .. string[] rest] => rest,

        // etcd's image has no entry point, so commands for it begin with the program.
        [[not '-', ..] program, .. string[] rest] when Path.GetFileName(program) == "etcd" => rest,
        _ => args,
    };
}
