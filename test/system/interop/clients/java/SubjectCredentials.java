import java.util.List;
import java.util.Map;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.scram.ScramExtensionsCallback;

/**
 * Supplies the PLAIN or SCRAM credentials of `sasl.jaas.config`. It replaces the default handler of kafka-clients before
 * 3.9.1, which calls `Subject.getSubject`. That method always throws in Java 24 and later.
 */
public class SubjectCredentials implements AuthenticateCallbackHandler {
    /** True if this release of kafka-clients lacks its own replacement for `Subject.getSubject`. */
    static boolean isNeeded() {
        return SubjectCredentials.class
            .getResource("/org/apache/kafka/common/internals/SecurityManagerCompatibility.class") == null;
    }

    @Override public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
        var subject = Subject.current();
        for (var callback : callbacks) {
            switch (callback) {
                case NameCallback name -> name.setName(subject.getPublicCredentials(String.class).iterator().next());
                case PasswordCallback password ->
                    password.setPassword(subject.getPrivateCredentials(String.class).iterator().next().toCharArray());
                case ScramExtensionsCallback _ -> {}
                default -> throw new UnsupportedCallbackException(callback);
            }
        }
    }

    @Override public void configure(Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> entries) {}
    @Override public void close() {}
}
